/**
 * The server process: creates everything that has a socket, a file or a thread, and starts and stops it in order.
 *
 * <p>Read first: {@link dev.cairn.server.EtcdServer} (the wiring), {@code ServerResources} (the threads and files that
 * its parts share), {@code Extension} (how administration, the audit, backups and v2 join it),
 * {@link dev.cairn.server.ListeningMember} (the ports), {@link dev.cairn.server.ServerCommand} (the life of the member
 * of a process). One thread at a time starts or stops a member.
 */
@NullMarked
package dev.cairn.server;

import org.jspecify.annotations.NullMarked;
