/**
 * The v2 API except for keys: members, machines, statistics, users and roles, as views of the v3 data.
 *
 * <p>Read first: {@link dev.cairn.v2.admin.AdminHandlers} (the paths), {@link dev.cairn.v2.admin.Requesters}
 * (identifies the sender, by Basic authentication), {@link dev.cairn.v2.admin.UserChanges} (v2 changes as
 * changes of v3), {@link dev.cairn.v2.admin.PathPermissions} (patterns of paths as permissions for keys).
 *
 * <p>Thread rule: handlers run on event loops and never block. Changes go through the log and are answered when they
 * are applied. Messages, statuses and the order of checks are those of etcd 3.4, the last release with a complete v2
 * API.
 */
@NullMarked
package dev.cairn.v2.admin;

import org.jspecify.annotations.NullMarked;
