package dev.cairn.member.audit;

import dev.cairn.config.AuditSettings;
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
}
