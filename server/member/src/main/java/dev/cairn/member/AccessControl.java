package dev.cairn.member;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.LeaseKeys;
import dev.cairn.auth.RequestAuthorizer;
import dev.cairn.config.ServerConfig;
import dev.cairn.lease.Lessor;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.AuthMemory;
import dev.cairn.member.access.GrantProposer;
import dev.cairn.member.access.LoginProposer;
import dev.cairn.member.access.RootTokens;
import dev.cairn.member.access.TokenProvider;
import dev.cairn.member.apply.AuthApplier;
import dev.cairn.member.guard.DivergenceGuard;
import dev.cairn.member.request.AttachedKeys;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.store.StoreWrites;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The users of a member, and the checks of their permissions. The parts that it returns are thread-safe. */
public final class AccessControl {
    private final AuthStore users;
    private final TokenProvider tokens;
    private final Lessor lessor;
    private final MemberStatus status;
    private final RequestAuthorizer authorizer;
    private final ReadGate reads;
    private final Access access;
    private final MemoryAccount memory;
    private final Proposer proposer;

    AccessControl(
            ServerConfig config,
            AuthStore users,
            TokenProvider tokens,
            Lessor lessor,
            Replication replication,
            MemoryAccount memory,
            NanoClock clock) {
        this.memory = memory;
        memory.measure(() -> users.snapshot().heapBytes());
        this.users = users;
        this.tokens = tokens;
        this.lessor = lessor;
        status = replication.status();
        authorizer = authorizer(lessor, () -> {});
        reads = replication.reads();
        access = access(tokens, config.clientCertAuth());
        proposer = new GrantProposer(
                new LoginProposer(replication.internalProposer(), users, status, clock, replication.requestTimeout()),
                users,
                reads,
                replication::allRunCairn);
    }

    /** @param before attaches the keys to their leases, if the caller is allowed to do that */
    static RequestAuthorizer authorizer(Lessor lessor, Runnable before) {
        return new RequestAuthorizer(new LeaseKeys() {
            @Override
            public @Nullable List<ByteString> attachedKeys(long lease) {
                before.run();
                return lessor.attachedKeys(lease);
            }

            @Override
            public @Nullable KeyRange keyBounds(long lease) {
                return lessor.keyBounds(lease);
            }

            @Override
            public long[] leases() {
                return lessor.unsortedLeases();
            }
        });
    }

    private Access access(TokenProvider provider, boolean byCertificate) {
        return new Access(users, provider, authorizer, status, reads, AttachedKeys.of(lessor), byCertificate);
    }

    public AuthStore users() {
        return users;
    }

    public TokenProvider tokens() {
        return tokens;
    }

    /** Proposes the requests of clients, whose headers name their users. */
    public Proposer proposer() {
        return proposer;
    }

    /** Returns a proposer that refuses users, roles and permissions for which the heap has no room. */
    public Proposer withinMemory(Proposer next) {
        return new AuthMemory(next, memory);
    }

    /** For the calls of clients. */
    public Access access() {
        return access;
    }

    /** For calls that this process makes as root after its own permission check. */
    public Access rootAccess() {
        return access(new RootTokens(), false);
    }

    /** The revision of users and permissions. */
    public long revision() {
        return users.snapshot().revision();
    }

    AuthApplier applier(StoreWrites store, DivergenceGuard divergence) {
        // The apply loop cannot wait until keys are attached to their leases, so it attaches them first: every member
        // must decide alike on this entry and on those after it.
        return new AuthApplier(
                users,
                authorizer(lessor, store::attachAll),
                tokens,
                store::currentRevision,
                divergence::ruleOfUnmarkedGrant);
    }

    /** Removes expired tokens. A periodic duty. */
    int doWork(long nowNanos) {
        return tokens.doWork(nowNanos);
    }
}
