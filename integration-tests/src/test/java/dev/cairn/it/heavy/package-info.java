/**
 * Heavy but well-behaved clients, against members with a memory limit. Those that misbehave are in {@code it.abuse}.
 *
 * <p>{@code Loads} draws a {@code Load} from a seed. A {@code Trial} runs it on Cairn or on etcd, and {@code
 * HeavyClientsTest} compares the outcomes. Each client is a process that runs a {@code Job} with a real client library.
 */
@NullMarked
package dev.cairn.it.heavy;

import org.jspecify.annotations.NullMarked;
