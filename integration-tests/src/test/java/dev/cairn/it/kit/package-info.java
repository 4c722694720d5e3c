/**
 * What every integration test needs: servers, a client, and a check of writes. A typical test:
 *
 * <pre>{@code
 * try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours(), real())) {
 *     int leader = cluster.awaitLeader();
 *     cluster.client(leader).put("key", "value");
 *     cluster.member(leader).kill();
 *     assertThat(cluster.client((leader + 1) % 3).values("key", "")).containsExactly("value");
 * }
 * }</pre>
 *
 * <p>The directory is a {@code @TempDir}; {@code ours()} and {@code real()} are in
 * {@link dev.cairn.it.process.Programs}. Give the class a {@code @Timeout}, and wait for conditions, not for times.
 *
 * <p><b>Servers.</b> Most of ours run inside the JVM of the test; see {@link dev.cairn.it.process.OwnProcesses} for the
 * others. Take the first of these that suffices:
 *
 * <ul>
 *   <li>{@link dev.cairn.it.kit.SharedServer}, in a static field with {@code @RegisterExtension}, for tests that set no
 *       flags and only use keys and leases;
 *   <li>{@link dev.cairn.it.process.ServerProcess} for one server with flags, fail points or restarts;
 *   <li>{@link dev.cairn.it.kit.ServerPair} to compare Cairn with etcd;
 *   <li>{@link dev.cairn.it.kit.ProcessCluster} for several members, of Cairn and of any release of etcd.
 * </ul>
 *
 * <p><b>Calls.</b> {@link dev.cairn.it.kit.StubClient} has the connection, the deadline, TLS and the token.
 * {@link dev.cairn.it.kit.KvRequests} begins the common requests, and {@link dev.cairn.it.kit.OpenCall} reads a stream.
 * {@code ServerProcess.ctl} runs etcdctl.
 *
 * <p><b>Faults.</b> A server can be killed, and a process also frozen. {@link dev.cairn.testing.TcpRelay} disturbs the
 * connections to one port, and {@link dev.cairn.it.process.Network} the links between members.
 *
 * <p><b>Checks.</b> {@link dev.cairn.it.kit.WriteLedger} records writes with their outcomes, and compares them with a
 * {@link dev.cairn.it.kit.StoreHistory}. {@link dev.cairn.it.load.Load} runs clients and watchers on a cluster, and
 * checks that their history is linearizable. Closing a server checks it for leaks.
 */
@NullMarked
package dev.cairn.it.kit;

import org.jspecify.annotations.NullMarked;
