package dev.cairn.server;

import dev.cairn.admin.audit.AuditLog;
import dev.cairn.config.ServerConfig;
import dev.cairn.gotext.GoErrors;
import dev.cairn.loops.Duty;
import dev.cairn.loops.PeriodicDuties;
import dev.cairn.member.access.Access;
import dev.cairn.member.stop.StartException;
import dev.cairn.rpc.AuditInterceptor;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.threads.ThreadOwner;
import io.grpc.ServerInterceptor;
import java.io.IOException;
import java.util.List;

/**
 * Records the calls of clients in the audit, and closes it. The log is opened before the core, which also writes
 * records. Created and closed by one thread; its parts are thread-safe.
 */
final class AuditExtension implements Extension {
    private final AuditLog audit;
    private final AuditInterceptor interceptor;

    /** @param audit closed with this object */
    AuditExtension(AuditLog audit, Access access) {
        this.audit = audit;
        interceptor = new AuditInterceptor(audit, access);
    }

    static AuditLog openLog(ServerConfig config, Metrics metrics, ThreadOwner threads) throws StartException {
        try {
            return new AuditLog(config.audit(), config.memberDir(), metrics.cairn, threads.newPool("etcd-audit", 1));
        } catch (IOException e) {
            throw new StartException("cannot open --audit-log: " + GoErrors.text(e), e);
        }
    }

    @Override
    public List<ServerInterceptor> interceptors() {
        return List.of(interceptor);
    }

    @Override
    public List<Duty> duties(long nowNanos) {
        return List.of(PeriodicDuties.onlyEvery(AuditLog.REFUSAL_INTERVAL.toNanos(), nowNanos, audit::countRefusals));
    }

    @Override
    public void close() {
        audit.close();
    }
}
