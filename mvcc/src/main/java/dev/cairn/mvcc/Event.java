package dev.cairn.mvcc;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * One change of one key, as watchers see it. Created once by the apply loop and shared by all watchers. Immutable.
 *
 * @param delete whether the key was deleted; otherwise it was put
 * @param key the key
 * @param revision the revision of the change
 * @param keyValue the encoded {@code mvccpb.KeyValue} of the event: all fields for a put, key and mod revision for a
 *     delete
 * @param previous the revision of the key's value before this main revision; null when the key did not exist then, and
 *     for a put that creates the key anew
 */
public record Event(
        boolean delete,
        ByteString key,
        Revision revision,
        ByteString keyValue,
        @Nullable Revision previous) {}
