/**
 * The client's calls for leases that are known by their IDs. Read {@code LeaseCalls} first. Any thread may make these
 * calls.
 */
@NullMarked
package dev.cairn.clientcore.leases;

import org.jspecify.annotations.NullMarked;
