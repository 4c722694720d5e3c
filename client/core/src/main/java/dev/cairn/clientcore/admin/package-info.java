/**
 * The client's calls for members, alarms, snapshots, users and roles. Read {@code AdminCalls} first. Any thread may
 * make these calls.
 */
@NullMarked
package dev.cairn.clientcore.admin;

import org.jspecify.annotations.NullMarked;
