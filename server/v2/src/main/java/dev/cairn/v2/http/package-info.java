/**
 * etcd's v2 key API on the client port: {@link dev.cairn.v2} over HTTP.
 *
 * <p>Read first: {@link dev.cairn.v2.http.KeyHandlers} (requests and responses),
 * {@link dev.cairn.v2.http.MemberV3Store} (the store, implemented by calls to the member),
 * {@link dev.cairn.v2.http.KeyAccess} (permissions).
 *
 * <p>Thread rule: a request is processed on the event loop of its connection, and nothing blocks. If a client reads a
 * stream slowly, its watch is paused.
 */
@NullMarked
package dev.cairn.v2.http;

import org.jspecify.annotations.NullMarked;
