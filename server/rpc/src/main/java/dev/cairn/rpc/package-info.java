/**
 * The gRPC services. They validate requests, pass them to the member, and send the responses.
 *
 * <p>Calls arrive on the event loops of the client port, which they never block; long work runs on executors. Read
 * first: {@link dev.cairn.proto.EtcdError}, the table of all errors that clients get;
 * {@link dev.cairn.rpc.AuthGuard}, which checks on arrival the methods whose permission depends on the user
 * alone; {@link dev.cairn.rpc.RequestChecks}; {@link dev.cairn.rpc.KvService}. The services do not depend
 * on the log or on how entries are applied.
 */
@NullMarked
package dev.cairn.rpc;

import org.jspecify.annotations.NullMarked;
