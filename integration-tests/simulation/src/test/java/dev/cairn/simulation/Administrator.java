package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import dev.cairn.member.entry.QuotaEntry;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.authpb.UserAddOptions;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.AuthDisableRequest;
import dev.cairn.proto.etcdserverpb.AuthEnableRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleAddRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.simulation.plan.ExtraLoad;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * An administrator of the cluster: creates users, repeatedly enables and disables authentication, and clears alarms.
 * While authentication is enabled, requests of a user without permissions must be rejected.
 */
final class Administrator {
    static final String ROOT = "root";
    static final String CLIENT = "client";
    static final String STRANGER = "stranger";

    private static final long SECOND = 1_000_000_000L;
    private static final long PATIENCE = 3 * SECOND;

    /** Executed in order. A step that has already been done is rejected, which is harmless. */
    private static final List<Supplier<InternalRaftRequest.Builder>> STEPS = List.of(
            () -> InternalRaftRequest.newBuilder().setAuthUserAdd(user(ROOT)),
            () -> InternalRaftRequest.newBuilder().setAuthUserGrantRole(role(ROOT)),
            () -> InternalRaftRequest.newBuilder().setAuthUserAdd(user(CLIENT)),
            () -> InternalRaftRequest.newBuilder().setAuthUserAdd(user(STRANGER)),
            () -> InternalRaftRequest.newBuilder()
                    .setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(CLIENT)),
            () -> InternalRaftRequest.newBuilder()
                    .setAuthRoleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                            .setName(CLIENT)
                            .setPerm(Permission.newBuilder()
                                    .setPermType(Permission.Type.READWRITE)
                                    .setKey(ByteString.copyFromUtf8(SimClient.ALL_KEYS))
                                    .setRangeEnd(ByteString.copyFromUtf8(SimClient.ALL_KEYS_END)))),
            () -> InternalRaftRequest.newBuilder().setAuthUserGrantRole(role(CLIENT)),
            () -> InternalRaftRequest.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance()));

    private final Simulation simulation;
    private final SimScheduler scheduler;
    private boolean stopped;
    /** The cluster has confirmed that authentication is enabled, and no request to disable it has been sent. */
    private boolean checking;

    /** A request to disable authentication has got no response. It may still be applied, after any later request. */
    private boolean disableUnknown;

    private int enabled;
    private int refusals;
    private int lifted;

    Administrator(Simulation simulation, SimScheduler scheduler) {
        this.simulation = simulation;
        this.scheduler = scheduler;
    }

    void start(ExtraLoad extraLoad) {
        if (extraLoad.prefixQuotas()) {
            limit();
        }
        if (extraLoad.users()) {
            enable(0);
            changeOthers();
        }
        if (extraLoad.quotaBytes() != ExtraLoad.NO_QUOTA) {
            disarm();
        }
    }

    /** Makes no more changes. */
    void stop() {
        stopped = true;
    }

    /** How often authentication was enabled. */
    int enabled() {
        return enabled;
    }

    /** How many requests of the user without permissions were rejected. */
    int refusals() {
        return refusals;
    }

    /** How many alarms were cleared. */
    int lifted() {
        return lifted;
    }

    private static AuthUserAddRequest.Builder user(String name) {
        return AuthUserAddRequest.newBuilder()
                .setName(name)
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true));
    }

    private static AuthUserGrantRoleRequest.Builder role(String name) {
        return AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name);
    }

    private void enable(int step) {
        later(
                SECOND / 10,
                () -> propose(STEPS.get(step).get(), ROOT, done -> {
                    if (step + 1 < STEPS.size()) {
                        enable(step + 1);
                    } else if (done) {
                        enabled++;
                        checking = true;
                        visit();
                        later(4 * SECOND, this::disable);
                    } else {
                        enable(0);
                    }
                }));
    }

    private void disable() {
        checking = false;
        InternalRaftRequest.Builder off =
                InternalRaftRequest.newBuilder().setAuthDisable(AuthDisableRequest.getDefaultInstance());
        propose(off, ROOT, done -> {
            disableUnknown |= !done;
            enable(0);
        });
    }

    /**
     * Deletes a key that does not exist: if this succeeds after authentication was disabled, no history is affected.
     */
    private void visit() {
        later(SECOND / 2, () -> {
            if (!checking) {
                return;
            }
            int visited = enabled;
            InternalRaftRequest.Builder request = InternalRaftRequest.newBuilder()
                    .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("nothing")));
            propose(request, STRANGER, done -> {
                if (done && checking && !disableUnknown && visited == enabled) {
                    throw new AssertionError("access: a stranger was served while users were checked");
                }
                refusals += done ? 0 : 1;
                visit();
            });
        });
    }

    /** Changes users and roles that no client has, in any order. */
    private void changeOthers() {
        later(SECOND, () -> {
            SplittableRandom random = scheduler.random();
            String user = "user" + random.nextInt(2);
            String role = "role" + random.nextInt(2);
            ByteString key = ByteString.copyFromUtf8(SimClient.ALL_KEYS + random.nextInt(2));
            InternalRaftRequest.Builder request = InternalRaftRequest.newBuilder();
            switch (random.nextInt(12)) {
                case 0, 1 -> request.setAuthUserAdd(user(user));
                case 2, 3 -> request.getAuthRoleAddBuilder().setName(role);
                case 4, 5 -> request.getAuthUserGrantRoleBuilder().setUser(user).setRole(role);
                case 6, 7 ->
                    request.getAuthRoleGrantPermissionBuilder()
                            .setName(role)
                            .getPermBuilder()
                            .setKey(key)
                            .setPermTypeValue(random.nextInt(3));
                case 8 ->
                    request.getAuthRoleRevokePermissionBuilder().setRole(role).setKey(key);
                case 9 -> request.getAuthUserRevokeRoleBuilder().setName(user).setRole(role);
                case 10 -> request.getAuthUserDeleteBuilder().setName(user);
                default -> request.getAuthRoleDeleteBuilder().setRole(role);
            }
            propose(request, ROOT, done -> changeOthers());
        });
    }

    private void limit() {
        later(2 * SECOND, () -> {
            SplittableRandom random = scheduler.random();
            PrefixQuota quota = PrefixQuota.newBuilder()
                    .setPrefix(ByteString.copyFromUtf8(random.nextBoolean() ? "" : SimClient.ALL_KEYS))
                    .setMaxKeys(random.nextInt(5))
                    .setMaxBytes(random.nextInt(2) * random.nextInt(100))
                    .setMaxHistoryBytes(random.nextInt(4) == 0 ? random.nextInt(2000) : 0)
                    .build();
            InternalRaftRequest.Builder entry = switch (random.nextInt(8)) {
                case 0 -> QuotaEntry.addingMargins();
                case 1 -> QuotaEntry.addingExemptions();
                default -> QuotaEntry.of(quota);
            };
            propose(entry, ROOT, done -> limit());
        });
    }

    private void disarm() {
        later(3 * SECOND, () -> {
            SimProcess process = simulation.anyProcess();
            List<Long> raised = process == null ? List.of() : process.services.noSpace();
            if (raised.isEmpty()) {
                disarm();
                return;
            }
            InternalRaftRequest.Builder request = InternalRaftRequest.newBuilder()
                    .setAlarm(AlarmRequest.newBuilder()
                            .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                            .setMemberID(raised.get(0))
                            .setAlarm(AlarmType.NOSPACE));
            propose(request, ROOT, done -> {
                lifted += done ? 1 : 0;
                disarm();
            });
        });
    }

    private void later(long nanosMax, Runnable step) {
        scheduler.after(1 + scheduler.random().nextLong(nanosMax), "administrator", () -> {
            if (!stopped) {
                step.run();
            }
        });
    }

    /** @param then called once with whether the request succeeded; false also if it was rejected or timed out */
    private void propose(InternalRaftRequest.Builder request, String user, Consumer<Boolean> then) {
        Completion<StoreResponse> once = new Completion<>() {
            private boolean over;

            @Override
            public void complete(StoreResponse answer) {
                end(true);
            }

            @Override
            public void fail(EtcdError error) {
                end(false);
            }

            private void end(boolean done) {
                if (!over) {
                    over = true;
                    then.accept(done);
                }
            }
        };
        SimProcess process = simulation.anyProcess();
        if (process != null) {
            process.services.propose(request, user, once);
        }
        scheduler.after(PATIENCE, "administrator", () -> once.fail(EtcdError.TIMEOUT));
    }
}
