package dev.cairn.server;

import dev.cairn.auth.password.PasswordHasher;
import dev.cairn.auth.password.PasswordVerifier;
import dev.cairn.member.AccessControl;
import dev.cairn.member.Replication;
import dev.cairn.member.access.InitialRoot;
import dev.cairn.member.lease.HeldRenewals;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.rpc.AuthService;
import dev.cairn.rpc.HeldRequests;
import dev.cairn.rpc.PasswordLogin;
import dev.cairn.rpc.TracedProposer;
import dev.cairn.telemetry.tracing.Tracing;
import dev.cairn.threads.FairExecutor;
import dev.cairn.v2.admin.AdminHandlers;
import dev.cairn.v2.admin.Requesters;

/** Checks and hashes passwords for the services. Created by one thread; the parts that it returns are thread-safe. */
final class Logins {
    /** The size of the cache of verified passwords, which saves the hash at repeated logins. */
    private static final int REMEMBERED_PASSWORDS_MAX = 1000;

    private final AccessControl control;
    private final PasswordHasher hasher;
    private final PasswordVerifier verifier;
    private final FairExecutor inTurn;

    Logins(ServerResources resources, AccessControl control) {
        this.control = control;
        hasher = resources.credentials.hasher();
        inTurn = new FairExecutor(resources.pools.passwords);
        verifier = new PasswordVerifier(hasher, resources.credentials.random(), REMEMBERED_PASSWORDS_MAX);
    }

    /** @param asCaller proposes as the user who makes the call */
    AuthService service(
            Replication replication, ResponseHeaders headers, Tracing tracing, Proposer asCaller, HeldRenewals held) {
        PasswordLogin login = new PasswordLogin(
                control.users(),
                control.tokens(),
                verifier,
                HeldRequests.gate(replication.reads()),
                TracedProposer.of(tracing, replication.internalProposer()));
        return new AuthService(control.withinMemory(asCaller), login, hasher, inTurn, headers, held);
    }

    /** @param proposer has the permissions of root */
    InitialRoot initialRoot(String password, Proposer proposer) {
        return new InitialRoot(password, hasher, control.users()::snapshot, proposer, inTurn.of(this));
    }

    /** The parts that the v2 API needs for users. */
    AdminHandlers.Users forV2() {
        Requesters requesters = new Requesters(control.users(), control.access(), verifier, inTurn);
        return new AdminHandlers.Users(control.users(), requesters, hasher, inTurn.of(requesters));
    }
}
