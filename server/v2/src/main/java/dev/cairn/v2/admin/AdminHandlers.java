package dev.cairn.v2.admin;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.password.PasswordHasher;
import dev.cairn.cluster.peer.AppendTraffic;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.transport.http.Router;
import dev.cairn.v2.NodeLayout;
import dev.cairn.v2.http.KeyOperations;
import java.time.Clock;
import java.util.concurrent.Executor;

/** The v2 API except for keys. Created by the thread that starts the member, then thread-safe. */
public final class AdminHandlers {
    /** The prefix of the v3 keys that store v2 nodes. The paths of permissions follow it. */
    static final ByteString KEY_PREFIX = NodeLayout.file("");

    /** The sources of the statistics. */
    public record Statistics(String name, AppendTraffic traffic, StoreCounters store) {}

    /**
     * The parts that handle users.
     *
     * @param passwords runs the hashing of passwords; bounded, rejects tasks when it is full
     */
    public record Users(AuthStore store, Requesters requesters, PasswordHasher hasher, Executor passwords) {}

    private final MemberHandlers members;
    private final StatsHandlers stats;
    private final AuthHandlers auth;
    private final StoreCounters store;

    /** @param proposer proposes without a user */
    public AdminHandlers(
            Cluster cluster,
            StatusBoard status,
            Reconfiguration reconfiguration,
            Statistics statistics,
            Users users,
            ReadGate reads,
            Proposer proposer,
            Clock clock) {
        PathPermissions permissions = new PathPermissions(KEY_PREFIX);
        store = statistics.store();
        members = new MemberHandlers(cluster, status::leader, reconfiguration, users.requesters());
        stats = new StatsHandlers(
                statistics.name(),
                cluster,
                status,
                statistics.traffic(),
                statistics.store(),
                users.requesters(),
                clock);
        auth = new AuthHandlers(
                cluster.identity().clusterId(),
                users.requesters(),
                new UserChanges(users.store(), permissions, reads, proposer, users.passwords()),
                new UserPlans(users.hasher()),
                new RolePlans(permissions));
    }

    public void addTo(Router router) {
        members.addTo(router);
        stats.addTo(router);
        auth.addTo(router);
    }

    /** The receiver of operations on v2 keys. */
    public KeyOperations operations() {
        return store;
    }
}
