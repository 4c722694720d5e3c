package dev.cairn.v2;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.ResponseOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * What one read found at a path and at the directories above it. Immutable.
 *
 * @param above the directories above the path, outermost first
 * @param markers of the directories that exist, up to the first missing one
 * @param fileInTheWay whether there is a file in place of the first missing directory
 * @param node at the path, null if it or a directory above it does not exist
 * @param raw the node's key and value in the store
 * @param facts of the node, null if there are none
 * @param parentFacts of the innermost directory above the path
 * @param action the record of the last v2 write, null if there is none
 */
record LookupResult(
        long revision,
        String path,
        List<String> above,
        List<KeyValue> markers,
        boolean fileInTheWay,
        @Nullable Node node,
        @Nullable KeyValue raw,
        @Nullable KeyValue facts,
        @Nullable KeyValue parentFacts,
        @Nullable KeyValue action) {
    /** Maximum depth of a path. Each directory takes two reads, plus a few more, and a transaction may have 128. */
    static final int DEPTH_MAX = 60;

    /** Reads everything in one transaction. */
    static CompletionStage<LookupResult> lookUp(V3Store v3, String path, boolean linearizable) {
        return lookUp(v3, path, linearizable, 0);
    }

    /** Reads the state at a revision. */
    static CompletionStage<LookupResult> lookUpAt(V3Store v3, String path, long revision) {
        return lookUp(v3, path, false, revision);
    }

    private static CompletionStage<LookupResult> lookUp(V3Store v3, String path, boolean linearizable, long revision) {
        List<String> above = Paths.above(path);
        List<ByteString> keys = new ArrayList<>();
        for (String directory : above) {
            keys.add(NodeLayout.directory(directory));
            keys.add(NodeLayout.file(directory));
        }
        keys.add(NodeLayout.ACTION);
        keys.add(NodeLayout.facts(Paths.parent(path), true));
        if (!path.isEmpty()) {
            keys.add(NodeLayout.directory(path));
            keys.add(NodeLayout.file(path));
            keys.add(NodeLayout.facts(path, true));
            keys.add(NodeLayout.facts(path, false));
        }
        TxnRequest.Builder read = TxnRequest.newBuilder();
        for (ByteString key : keys) {
            read.addSuccess(RequestOp.newBuilder()
                    .setRequestRange(RangeRequest.newBuilder()
                            .setKey(key)
                            .setRevision(revision)
                            .setSerializable(!linearizable)));
        }
        return v3.txn(read.build()).thenApply(response -> of(path, above, response));
    }

    private static LookupResult of(String path, List<String> above, TxnResponse response) {
        List<@Nullable KeyValue> read = new ArrayList<>();
        for (ResponseOp one : response.getResponsesList()) {
            read.add(
                    one.getResponseRange().getKvsCount() == 0
                            ? null
                            : one.getResponseRange().getKvs(0));
        }
        List<KeyValue> markers = new ArrayList<>();
        boolean inTheWay = false;
        for (int i = 0; i < above.size(); i++) {
            KeyValue marker = read.get(2 * i);
            if (marker == null) {
                inTheWay = read.get(2 * i + 1) != null;
                break;
            }
            markers.add(marker);
        }
        int own = 2 * above.size();
        KeyValue action = read.get(own);
        KeyValue raw = null;
        Node node = null;
        KeyValue facts = null;
        if (path.isEmpty()) {
            node = Node.ROOT;
        } else if (markers.size() == above.size()) {
            KeyValue marker = read.get(own + 2);
            KeyValue file = read.get(own + 3);
            facts = read.get(marker != null ? own + 4 : own + 5);
            raw = marker != null ? marker : file;
            if (marker != null) {
                node = Node.directory(path, marker, facts);
            } else if (file != null) {
                node = Node.file(path, file, facts);
            }
        }
        return new LookupResult(
                response.getHeader().getRevision(),
                path,
                above,
                markers,
                inTheWay,
                node,
                raw,
                facts,
                read.get(own + 1),
                action);
    }

    /** The error for a missing node. */
    V2Error missing() {
        if (markers.size() == above.size()) {
            return error(ErrorCode.KEY_NOT_FOUND, path);
        }
        return error(fileInTheWay ? ErrorCode.NOT_DIR : ErrorCode.KEY_NOT_FOUND, above.get(markers.size()));
    }

    V2Error error(ErrorCode code, String cause) {
        return new V2Error(code, cause, revision);
    }
}
