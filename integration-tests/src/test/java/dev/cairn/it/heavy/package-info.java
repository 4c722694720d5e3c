/**
 * Heavy clients that keep to the protocols, against members with a memory limit. Those that do not are in {@code
 * it.abuse}.
 *
 * <p>{@code Loads} draws a {@code Load} from a seed. A {@code Trial} runs it on Cairn or on etcd, and {@code
 * HeavyClientsTest} compares the outcomes. Each client is a process that runs a {@code Job} with a real client library.
 *
 * <p>{@code EveryRpcTest} compares the accounts of the memory plan with the live heap. {@code Rpc} derives the table of
 * all RPCs and interfaces from the generated services, and {@code Arguments} draws requests from their descriptors, so
 * a new RPC is included without an edit. One that can break a cluster needs a row in {@code Arguments}. In a {@code
 * Round}, a {@code Crowd} of calls stops at every stage and ends in every way, at the leader or the follower of a
 * {@code Site}, with or without a quorum. {@code .ci/run} plays two rounds for each interface, and {@code .ci/long
 * heavy} all of them. Web sockets, calls in the process, and members that know no leader are not covered.
 */
@NullMarked
package dev.cairn.it.heavy;

import org.jspecify.annotations.NullMarked;
