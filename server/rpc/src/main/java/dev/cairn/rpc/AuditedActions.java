package dev.cairn.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Message;
import dev.cairn.admin.audit.AuditRecord;
import dev.cairn.config.AuditSettings;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.serving.WireMessage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Describes requests for the audit. Only the fields listed here are kept: no values, no passwords. Stateless. */
final class AuditedActions {
    /** Calls that are neither in these sets nor logins administer the cluster. */
    private static final Set<String> READS = Set.of(
            "Range",
            "RangeStream",
            "Watch",
            "LeaseTimeToLive",
            "LeaseLeases",
            "MemberList",
            "Status",
            "Hash",
            "HashKV",
            "AuthStatus",
            "UserGet",
            "UserList",
            "RoleGet",
            "RoleList",
            "Leader",
            "Observe",
            "Usage",
            "Browse",
            "Search",
            "History",
            "QuotaList",
            "MembersCompare",
            "AuditTail",
            "Identity",
            "Overview",
            "Timeline",
            "Clients",
            "Events");

    private static final Set<String> WRITES = Set.of(
            "Put", "DeleteRange", "LeaseGrant", "LeaseRevoke", "Lock", "Unlock", "Campaign", "Proclaim", "Resign");

    /** Fields of numbers and texts. */
    private static final Set<String> SUBJECTS = Set.of(
            "name",
            "user",
            "role",
            "permType",
            "ID",
            "TTL",
            "memberID",
            "targetID",
            "peerURLs",
            "isLearner",
            "action",
            "alarm",
            "version",
            "revision",
            "max_keys",
            "max_bytes",
            "max_history_bytes",
            "soft_keys",
            "soft_bytes");

    /** Fields with a message that names keys. */
    private static final Set<String> NESTED = Set.of("create_request", "perm", "leader");

    private AuditedActions() {}

    /** @param response null if there is none; a transaction is then described with both branches */
    static AuditRecord.Action of(String call, Message request, @Nullable Object response) {
        List<AuditRecord.Keys> keys = new ArrayList<>(1);
        if (request instanceof PutRequest put) {
            keys.add(keys("put", put.getKey(), ByteString.EMPTY));
            return new AuditRecord.Action(AuditSettings.Kind.WRITE, call, keys, "", 0);
        }
        if (request instanceof RangeRequest range) {
            keys.add(keys("get", range.getKey(), range.getRangeEnd()));
            return new AuditRecord.Action(AuditSettings.Kind.READ, call, keys, "", 0);
        }
        if (request instanceof TxnRequest txn) {
            addTxn(txn, outline(response) instanceof TxnResponse done ? done : null, keys);
            // Writes come first, because the line of a refused call has room for few keys.
            keys.sort(Comparator.comparing(each -> each.operation().equals("get")));
            boolean writes = !keys.isEmpty() && !keys.getFirst().operation().equals("get");
            return new AuditRecord.Action(
                    writes ? AuditSettings.Kind.WRITE : AuditSettings.Kind.READ, call, keys, "", 0);
        }
        if (request instanceof LeaseRevokeRequest revoke) {
            return new AuditRecord.Action(AuditSettings.Kind.WRITE, call, keys, "", revoke.getID());
        }
        AuditSettings.Kind kind = kindOf(call, request);
        String operation =
                kind == AuditSettings.Kind.READ ? "get" : request instanceof DeleteRangeRequest ? "delete" : "use";
        StringJoiner subject = new StringJoiner(" ");
        // The response names the ID that the server has chosen.
        addFields(response instanceof LeaseGrantResponse granted ? granted : request, operation, keys, subject);
        return new AuditRecord.Action(kind, call, keys, subject.toString(), 0);
    }

    private static AuditSettings.Kind kindOf(String call, Message request) {
        if (READS.contains(call)
                || (request instanceof AlarmRequest alarm && alarm.getAction() == AlarmRequest.AlarmAction.GET)) {
            return AuditSettings.Kind.READ;
        }
        if (request instanceof AuthenticateRequest) {
            return AuditSettings.Kind.LOGIN;
        }
        return WRITES.contains(call) ? AuditSettings.Kind.WRITE : AuditSettings.Kind.ADMIN;
    }

    private static void addFields(
            Message message, String operation, List<AuditRecord.Keys> keys, StringJoiner subject) {
        Descriptors.FieldDescriptor end = message.getDescriptorForType().findFieldByName("range_end");
        for (Descriptors.FieldDescriptor field : message.getDescriptorForType().getFields()) {
            String name = field.getName();
            Object value = message.getField(field);
            if (value instanceof ByteString bytes) {
                if (name.equals("key")) {
                    keys.add(keys(
                            operation, bytes, end == null ? ByteString.EMPTY : (ByteString) message.getField(end)));
                } else if (name.equals("prefix") || name.equals("name")) {
                    keys.add(new AuditRecord.Keys(operation, KeyRange.ofPrefix(KeyRange.copyOf(bytes))));
                }
            } else if (value instanceof Message nested && NESTED.contains(name)) {
                addFields(nested, operation, keys, subject);
            } else if (SUBJECTS.contains(name)) {
                subject.add(name + "=" + (name.endsWith("ID") ? Long.toHexString((Long) value) : value));
            }
        }
    }

    private static void addTxn(TxnRequest txn, @Nullable TxnResponse response, List<AuditRecord.Keys> keys) {
        for (Compare compare : txn.getCompareList()) {
            keys.add(keys("get", compare.getKey(), compare.getRangeEnd()));
        }
        if (response == null || response.getSucceeded()) {
            addBranch(txn.getSuccessList(), response, keys);
        }
        if (response == null || !response.getSucceeded()) {
            addBranch(txn.getFailureList(), response, keys);
        }
    }

    private static void addBranch(List<RequestOp> branch, @Nullable TxnResponse response, List<AuditRecord.Keys> keys) {
        for (int i = 0; i < branch.size(); i++) {
            RequestOp op = branch.get(i);
            switch (op.getRequestCase()) {
                case REQUEST_PUT -> keys.add(keys("put", op.getRequestPut().getKey(), ByteString.EMPTY));
                case REQUEST_RANGE ->
                    keys.add(keys(
                            "get",
                            op.getRequestRange().getKey(),
                            op.getRequestRange().getRangeEnd()));
                case REQUEST_DELETE_RANGE ->
                    keys.add(keys(
                            "delete",
                            op.getRequestDeleteRange().getKey(),
                            op.getRequestDeleteRange().getRangeEnd()));
                case REQUEST_TXN ->
                    addTxn(
                            op.getRequestTxn(),
                            response == null ? null : response.getResponses(i).getResponseTxn(),
                            keys);
                case REQUEST_NOT_SET -> {}
            }
        }
    }

    private static AuditRecord.Keys keys(String operation, ByteString key, ByteString end) {
        return new AuditRecord.Keys(operation, KeyRange.of(KeyRange.copyOf(key), KeyRange.copyOf(end)));
    }

    private static @Nullable Object outline(@Nullable Object response) {
        return response instanceof WireMessage message ? message.outline() : response;
    }

    /** The revision in the header of a response; 0 if there is none. */
    static long revisionOf(@Nullable Object response) {
        if (outline(response) instanceof PutResponse put) {
            return put.getHeader().getRevision();
        }
        if (outline(response) instanceof Message message) {
            Descriptors.FieldDescriptor header = message.getDescriptorForType().findFieldByName("header");
            return header == null ? 0 : ((ResponseHeader) message.getField(header)).getRevision();
        }
        return 0;
    }

    /** Whether the response shows that its call has created a revision. */
    static boolean wrote(@Nullable Object response) {
        Object message = outline(response);
        if (message instanceof TxnResponse txn) {
            return txn.getResponsesList().stream()
                    .anyMatch(op ->
                            op.hasResponsePut() || wrote(op.getResponseDeleteRange()) || wrote(op.getResponseTxn()));
        }
        return message instanceof PutResponse
                || (message instanceof DeleteRangeResponse deleted && deleted.getDeleted() > 0);
    }
}
