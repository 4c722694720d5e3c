package dev.cairn.clientcore.admin;

import dev.cairn.client.AsyncEtcdAdmin;
import dev.cairn.client.EtcdAdmin.Access;
import dev.cairn.client.EtcdAdmin.Alarm;
import dev.cairn.client.EtcdAdmin.Member;
import dev.cairn.client.EtcdAdmin.MemberStatus;
import dev.cairn.client.EtcdAdmin.Permission;
import dev.cairn.client.KeyRange;
import dev.cairn.clientcore.engine.Calls;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Returns the futures of the {@link AdminCalls}. Immutable. */
public final class NonBlockingAdmin implements AsyncEtcdAdmin {
    private final AdminCalls calls;

    public NonBlockingAdmin(Calls engine) {
        calls = new AdminCalls(engine);
    }

    @Override
    public CompletableFuture<List<Member>> members() {
        return calls.members().async();
    }

    @Override
    public CompletableFuture<Long> addLearner(List<String> peerUrls) {
        return calls.addLearner(peerUrls).async();
    }

    @Override
    public CompletableFuture<Long> addVoter(List<String> peerUrls) {
        return calls.addVoter(peerUrls).async();
    }

    @Override
    public CompletableFuture<Void> promote(long memberId) {
        return calls.promote(memberId).async();
    }

    @Override
    public CompletableFuture<Void> updateMember(long memberId, List<String> peerUrls) {
        return calls.updateMember(memberId, peerUrls).async();
    }

    @Override
    public CompletableFuture<Void> removeMember(long memberId) {
        return calls.removeMember(memberId).async();
    }

    @Override
    public CompletableFuture<Void> moveLeader(long memberId) {
        return calls.moveLeader(memberId).async();
    }

    @Override
    public CompletableFuture<MemberStatus> status() {
        return calls.status().async();
    }

    @Override
    public CompletableFuture<Void> defragment() {
        return calls.defragment().async();
    }

    @Override
    public CompletableFuture<List<Alarm>> alarms() {
        return calls.alarms().async();
    }

    @Override
    public CompletableFuture<Void> disarm(Alarm alarm) {
        return calls.disarm(alarm).async();
    }

    @Override
    public CompletableFuture<Boolean> isAuthEnabled() {
        return calls.isAuthEnabled().async();
    }

    @Override
    public CompletableFuture<Void> enableAuth() {
        return calls.enableAuth().async();
    }

    @Override
    public CompletableFuture<Void> disableAuth() {
        return calls.disableAuth().async();
    }

    @Override
    public CompletableFuture<List<String>> users() {
        return calls.users().async();
    }

    @Override
    public CompletableFuture<Void> addUser(String user, String password) {
        return calls.addUser(user, password).async();
    }

    @Override
    public CompletableFuture<Void> addUserWithoutPassword(String user) {
        return calls.addUserWithoutPassword(user).async();
    }

    @Override
    public CompletableFuture<Void> changePassword(String user, String password) {
        return calls.changePassword(user, password).async();
    }

    @Override
    public CompletableFuture<Void> deleteUser(String user) {
        return calls.deleteUser(user).async();
    }

    @Override
    public CompletableFuture<List<String>> rolesOf(String user) {
        return calls.rolesOf(user).async();
    }

    @Override
    public CompletableFuture<Void> grantRole(String user, String role) {
        return calls.grantRole(user, role).async();
    }

    @Override
    public CompletableFuture<Void> revokeRole(String user, String role) {
        return calls.revokeRole(user, role).async();
    }

    @Override
    public CompletableFuture<List<String>> roles() {
        return calls.roles().async();
    }

    @Override
    public CompletableFuture<Void> addRole(String role) {
        return calls.addRole(role).async();
    }

    @Override
    public CompletableFuture<Void> deleteRole(String role) {
        return calls.deleteRole(role).async();
    }

    @Override
    public CompletableFuture<List<Permission>> permissionsOf(String role) {
        return calls.permissionsOf(role).async();
    }

    @Override
    public CompletableFuture<Void> grantPermission(String role, KeyRange keys, Access access) {
        return calls.grantPermission(role, keys, access).async();
    }

    @Override
    public CompletableFuture<Void> revokePermission(String role, KeyRange keys) {
        return calls.revokePermission(role, keys).async();
    }

    @Override
    public CompletableFuture<Long> snapshot(Path file) {
        return calls.startSnapshot(file);
    }
}
