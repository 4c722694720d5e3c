package dev.cairn.admin.audit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.config.AuditSettings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides which refused calls get a line, and counts the others. Thread-safe.
 *
 * <p>A source is a user at a host. Each source has a credit of {@value #BURST_LINES} lines, and regains one line in
 * each interval. So a lasting flood costs two lines per interval, one for a call and one for the count of the rest, and
 * does not hide the refusals of other sources. Beyond {@value #SOURCES_MAX} sources, all further ones share one credit.
 */
final class RefusalLimit {
    /** The value of the field {@code call} in a line that counts refusals. */
    static final String COUNTED = "AuditRefusals";

    static final int BURST_LINES = 30;
    static final int SOURCES_MAX = 32;

    private static final class Credit {
        int used;
        long counted;
    }

    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Map<AuditRecord.Client, Credit> sources = new LinkedHashMap<>();

    /** Whether a refused call of the client gets a line. Otherwise it is counted. */
    boolean admits(AuditRecord.Client client) {
        String address = client.address();
        int port = address.lastIndexOf(':');
        var source = new AuditRecord.Client(
                client.user(), "", port < 0 ? address : address.substring(0, port), AuditRecord.Client.SERVER.via());
        synchronized (lock) {
            boolean fits = sources.size() < SOURCES_MAX || sources.containsKey(source);
            Credit credit = sources.computeIfAbsent(fits ? source : AuditRecord.Client.SERVER, absent -> new Credit());
            if (credit.used == BURST_LINES) {
                credit.counted++;
                return false;
            }
            credit.used++;
            return true;
        }
    }

    /** Ends an interval, and returns the records of what was counted in it. */
    List<AuditRecord> nextInterval() {
        List<AuditRecord> counts = new ArrayList<>();
        synchronized (lock) {
            sources.forEach((source, credit) -> {
                if (credit.counted > 0) {
                    var action = new AuditRecord.Action(
                            AuditSettings.Kind.ADMIN, COUNTED, List.of(), credit.counted + " calls", 0);
                    counts.add(AuditRecord.of(source, action, ""));
                }
                credit.counted = 0;
                credit.used--;
            });
            sources.values().removeIf(credit -> credit.used == 0);
        }
        return counts;
    }
}
