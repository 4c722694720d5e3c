package dev.cairn.clientcore.admin;

import dev.cairn.client.EtcdAdmin;
import dev.cairn.client.KeyRange;
import dev.cairn.clientcore.engine.Calls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Waits for the {@link AdminCalls}. Immutable. */
public final class BlockingAdmin implements EtcdAdmin {
    private final AdminCalls calls;

    public BlockingAdmin(Calls engine) {
        calls = new AdminCalls(engine);
    }

    @Override
    public List<Member> members() {
        return calls.members().await();
    }

    @Override
    public long addLearner(List<String> peerUrls) {
        return calls.addLearner(peerUrls).await();
    }

    @Override
    public long addVoter(List<String> peerUrls) {
        return calls.addVoter(peerUrls).await();
    }

    @Override
    public void promote(long memberId) {
        calls.promote(memberId).await();
    }

    @Override
    public void updateMember(long memberId, List<String> peerUrls) {
        calls.updateMember(memberId, peerUrls).await();
    }

    @Override
    public void removeMember(long memberId) {
        calls.removeMember(memberId).await();
    }

    @Override
    public void moveLeader(long memberId) {
        calls.moveLeader(memberId).await();
    }

    @Override
    public MemberStatus status() {
        return calls.status().await();
    }

    @Override
    public void defragment() {
        calls.defragment().await();
    }

    @Override
    public List<Alarm> alarms() {
        return calls.alarms().await();
    }

    @Override
    public void disarm(Alarm alarm) {
        calls.disarm(alarm).await();
    }

    @Override
    public boolean isAuthEnabled() {
        return calls.isAuthEnabled().await();
    }

    @Override
    public void enableAuth() {
        calls.enableAuth().await();
    }

    @Override
    public void disableAuth() {
        calls.disableAuth().await();
    }

    @Override
    public List<String> users() {
        return calls.users().await();
    }

    @Override
    public void addUser(String user, String password) {
        calls.addUser(user, password).await();
    }

    @Override
    public void addUserWithoutPassword(String user) {
        calls.addUserWithoutPassword(user).await();
    }

    @Override
    public void changePassword(String user, String password) {
        calls.changePassword(user, password).await();
    }

    @Override
    public void deleteUser(String user) {
        calls.deleteUser(user).await();
    }

    @Override
    public List<String> rolesOf(String user) {
        return calls.rolesOf(user).await();
    }

    @Override
    public void grantRole(String user, String role) {
        calls.grantRole(user, role).await();
    }

    @Override
    public void revokeRole(String user, String role) {
        calls.revokeRole(user, role).await();
    }

    @Override
    public List<String> roles() {
        return calls.roles().await();
    }

    @Override
    public void addRole(String role) {
        calls.addRole(role).await();
    }

    @Override
    public void deleteRole(String role) {
        calls.deleteRole(role).await();
    }

    @Override
    public List<Permission> permissionsOf(String role) {
        return calls.permissionsOf(role).await();
    }

    @Override
    public void grantPermission(String role, KeyRange keys, Access access) {
        calls.grantPermission(role, keys, access).await();
    }

    @Override
    public void revokePermission(String role, KeyRange keys) {
        calls.revokePermission(role, keys).await();
    }

    @Override
    public long snapshot(Path file) throws IOException, InterruptedException {
        return calls.snapshot(file);
    }
}
