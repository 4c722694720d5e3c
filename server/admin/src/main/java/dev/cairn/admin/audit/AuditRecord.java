package dev.cairn.admin.audit;

import dev.cairn.config.AuditSettings;
import dev.cairn.member.request.Revocation;
import dev.cairn.mvcc.KeyRange;
import java.util.List;

/**
 * One call, without any value or password. Immutable.
 *
 * @param revision that of the response; 0 if there is none
 * @param wrote whether this call is known to have created the revision
 */
public record AuditRecord(long timeMillis, Client client, Action action, String outcome, long revision, boolean wrote) {
    /**
     * Who calls. Texts are empty if unknown.
     *
     * @param via {@code grpc}, {@code gateway}, {@code console}, {@code v2} or {@code server}
     */
    public record Client(String user, String certificate, String address, String via) {
        public static final String CONSOLE = "console";
        public static final String V2 = "v2";

        /** The member itself. */
        public static final Client SERVER = new Client("", "", "", "server");
    }

    /** @param operation {@code get}, {@code put}, {@code delete} or another verb */
    public record Keys(String operation, KeyRange range) {}

    /**
     * What is called.
     *
     * @param subject other arguments, such as the name of a user; may be empty
     * @param endedLease the lease that the call revokes, or 0
     */
    public record Action(AuditSettings.Kind kind, String call, List<Keys> keys, String subject, long endedLease) {}

    /** The end of a lease, with the keys that it has deleted. */
    public static AuditRecord of(Revocation ended, Client client, String call) {
        List<Keys> keys = ended.keys().stream()
                .map(key -> new Keys("delete", KeyRange.single(key)))
                .toList();
        Action action = new Action(AuditSettings.Kind.WRITE, call, keys, "", ended.lease());
        return new AuditRecord(System.currentTimeMillis(), client, action, "OK", ended.revision(), !keys.isEmpty());
    }

    /** A call that has just ended and is not known to have written. */
    public static AuditRecord of(Client client, Action action, String outcome) {
        return new AuditRecord(System.currentTimeMillis(), client, action, outcome, 0, false);
    }

    AuditRecord with(List<Keys> keys, String subject) {
        Action changed = new Action(action.kind(), action.call(), keys, subject, action.endedLease());
        return new AuditRecord(timeMillis, client, changed, outcome, revision, wrote);
    }
}
