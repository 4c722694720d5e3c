package dev.cairn.peers;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * What a Cairn member says about its data, beyond etcd's headers. The transport carries it without reading it.
 *
 * @param directoryIds the IDs of the data directories that it knows; null if it presents none, as etcd
 * @param report what it has applied; may be empty
 * @param superseded the clusters that a recovery has replaced by its own; may be empty
 * @param hasQuorum whether it and the peers to which it is connected are a quorum
 */
public record Claims(@Nullable String directoryIds, ByteString report, String superseded, boolean hasQuorum) {
    public static final Claims NONE = new Claims(null, ByteString.EMPTY, "", false);
}
