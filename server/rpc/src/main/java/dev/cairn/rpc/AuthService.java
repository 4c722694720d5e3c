package dev.cairn.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import dev.cairn.auth.AuthException;
import dev.cairn.auth.password.PasswordHasher;
import dev.cairn.auth.password.PasswordRequests;
import dev.cairn.member.lease.HeldRenewals;
import dev.cairn.member.request.EtcdErrors;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AuthDisableRequest;
import dev.cairn.proto.etcdserverpb.AuthDisableResponse;
import dev.cairn.proto.etcdserverpb.AuthEnableRequest;
import dev.cairn.proto.etcdserverpb.AuthEnableResponse;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthRoleAddRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleAddResponse;
import dev.cairn.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleDeleteResponse;
import dev.cairn.proto.etcdserverpb.AuthRoleGetRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleGetResponse;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionResponse;
import dev.cairn.proto.etcdserverpb.AuthRoleListRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleListResponse;
import dev.cairn.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleRevokePermissionResponse;
import dev.cairn.proto.etcdserverpb.AuthStatusRequest;
import dev.cairn.proto.etcdserverpb.AuthStatusResponse;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserAddResponse;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordResponse;
import dev.cairn.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthUserDeleteResponse;
import dev.cairn.proto.etcdserverpb.AuthUserGetRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGetResponse;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleResponse;
import dev.cairn.proto.etcdserverpb.AuthUserListRequest;
import dev.cairn.proto.etcdserverpb.AuthUserListResponse;
import dev.cairn.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cairn.proto.etcdserverpb.AuthUserRevokeRoleResponse;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.AuthenticateResponse;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.threads.FairExecutor;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;

/**
 * {@code etcdserverpb.Auth}: users, roles and permissions. All requests, including reads, go through the log, and their
 * permissions are checked when they are applied. Passwords are hashed before that, on separate threads. Thread-safe; no
 * call blocks its calling thread.
 */
public final class AuthService extends AuthGrpc.AuthImplBase {
    /** The longest key of bbolt. A longer name of a user or role ends every etcd that applies it. */
    private static final int NAME_BYTES_MAX = 32 << 10;

    /** The number of the header field, which is the same in every response of this service. */
    private static final int HEADER_FIELD = AuthEnableResponse.HEADER_FIELD_NUMBER;

    private final Proposer proposer;
    private final PasswordLogin logins;
    private final PasswordHasher hasher;
    private final FairExecutor passwords;
    private final ResponseHeaders headers;
    private final HeldRenewals held;

    /** @param passwords runs the hashing of passwords, for each connection in turn */
    public AuthService(
            Proposer proposer,
            PasswordLogin logins,
            PasswordHasher hasher,
            FairExecutor passwords,
            ResponseHeaders headers,
            HeldRenewals held) {
        this.held = held;
        this.proposer = proposer;
        this.logins = logins;
        this.hasher = hasher;
        this.passwords = passwords;
        this.headers = headers;
    }

    @Override
    public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> call) {
        propose(log().setAuthEnable(request), AuthEnableResponse.class, call);
    }

    @Override
    public void authDisable(AuthDisableRequest request, StreamObserver<AuthDisableResponse> call) {
        propose(log().setAuthDisable(request), AuthDisableResponse.class, call);
    }

    @Override
    public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> call) {
        propose(log().setAuthStatus(request), AuthStatusResponse.class, call);
    }

    @Override
    public void authenticate(AuthenticateRequest request, StreamObserver<AuthenticateResponse> call) {
        // A client logs in before it opens its stream of renewals.
        logins.login(
                request.getName(),
                request.getPassword(),
                ofCaller(),
                held.holdUntil(Calls.answering(call, answer -> complete(answer, AuthenticateResponse.class))));
    }

    @Override
    public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> call) {
        if (refusesName(request.getNameBytes(), call)) {
            return;
        }
        runHashing(
                call,
                () -> propose(
                        log().setAuthUserAdd(PasswordRequests.hashed(request, hasher)),
                        AuthUserAddResponse.class,
                        call));
    }

    @Override
    public void userGet(AuthUserGetRequest request, StreamObserver<AuthUserGetResponse> call) {
        propose(log().setAuthUserGet(request), AuthUserGetResponse.class, call);
    }

    @Override
    public void userList(AuthUserListRequest request, StreamObserver<AuthUserListResponse> call) {
        propose(log().setAuthUserList(request), AuthUserListResponse.class, call);
    }

    @Override
    public void userDelete(AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> call) {
        propose(log().setAuthUserDelete(request), AuthUserDeleteResponse.class, call);
    }

    @Override
    public void userChangePassword(
            AuthUserChangePasswordRequest request, StreamObserver<AuthUserChangePasswordResponse> call) {
        runHashing(
                call,
                () -> propose(
                        log().setAuthUserChangePassword(PasswordRequests.hashed(request, hasher)),
                        AuthUserChangePasswordResponse.class,
                        call));
    }

    @Override
    public void userGrantRole(AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> call) {
        propose(log().setAuthUserGrantRole(request), AuthUserGrantRoleResponse.class, call);
    }

    @Override
    public void userRevokeRole(AuthUserRevokeRoleRequest request, StreamObserver<AuthUserRevokeRoleResponse> call) {
        propose(log().setAuthUserRevokeRole(request), AuthUserRevokeRoleResponse.class, call);
    }

    @Override
    public void roleAdd(AuthRoleAddRequest request, StreamObserver<AuthRoleAddResponse> call) {
        if (refusesName(request.getNameBytes(), call)) {
            return;
        }
        propose(log().setAuthRoleAdd(request), AuthRoleAddResponse.class, call);
    }

    @Override
    public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> call) {
        propose(log().setAuthRoleGet(request), AuthRoleGetResponse.class, call);
    }

    @Override
    public void roleList(AuthRoleListRequest request, StreamObserver<AuthRoleListResponse> call) {
        propose(log().setAuthRoleList(request), AuthRoleListResponse.class, call);
    }

    @Override
    public void roleDelete(AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> call) {
        propose(log().setAuthRoleDelete(request), AuthRoleDeleteResponse.class, call);
    }

    @Override
    public void roleGrantPermission(
            AuthRoleGrantPermissionRequest request, StreamObserver<AuthRoleGrantPermissionResponse> call) {
        propose(log().setAuthRoleGrantPermission(request), AuthRoleGrantPermissionResponse.class, call);
    }

    @Override
    public void roleRevokePermission(
            AuthRoleRevokePermissionRequest request, StreamObserver<AuthRoleRevokePermissionResponse> call) {
        propose(log().setAuthRoleRevokePermission(request), AuthRoleRevokePermissionResponse.class, call);
    }

    private static InternalRaftRequest.Builder log() {
        return InternalRaftRequest.newBuilder();
    }

    private interface HashingWork {
        void run() throws AuthException;
    }

    private void runHashing(StreamObserver<?> call, HashingWork work) {
        // The context identifies the user for whom the request is proposed.
        Runnable inContext = Context.current().wrap(() -> {
            try {
                work.run();
            } catch (AuthException e) {
                Calls.refuse(call, EtcdErrors.of(e.error()));
            }
        });
        Calls.runOn(ofCaller(), call, Context.current(), inContext);
    }

    private Executor ofCaller() {
        return passwords.of(Caller.current().connection());
    }

    private static boolean refusesName(ByteString name, StreamObserver<?> call) {
        boolean tooLong = name.size() > NAME_BYTES_MAX;
        if (tooLong) {
            Calls.refuse(call, EtcdError.REQUEST_TOO_LARGE);
        }
        return tooLong;
    }

    private <R extends Message> void propose(
            InternalRaftRequest.Builder request, Class<R> type, StreamObserver<R> call) {
        proposer.propose(request, Calls.answering(call, answer -> complete(answer.message(), type)));
    }

    /** Completes the response's header with the data of this member. */
    private <R extends Message> R complete(MessageLite applied, Class<R> type) {
        Message.Builder answer = ((Message) applied).toBuilder();
        FieldDescriptor header = answer.getDescriptorForType().findFieldByNumber(HEADER_FIELD);
        answer.setField(header, headers.complete((ResponseHeader) answer.getField(header)));
        return type.cast(answer.build());
    }
}
