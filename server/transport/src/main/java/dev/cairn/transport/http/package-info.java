/**
 * The HTTP pages of the client port: version, health, liveness and readiness, metrics, variables.
 *
 * <p>Read first: {@link dev.cairn.transport.http.Router} (paths, CORS headers),
 * {@link dev.cairn.transport.http.SiteGuard} (origins and host names),
 * {@link dev.cairn.transport.http.HealthHandlers} (the checks and their texts),
 * {@link dev.cairn.transport.http.HealthSource} (the server state that they need),
 * {@link dev.cairn.transport.http.HttpStream} (streamed responses and web sockets).
 *
 * <p>Threading: handlers run on event loops and must not block; if they have to wait, they complete the response later.
 * The package depends neither on sockets nor on the server: {@link dev.cairn.transport.http.HttpHandler} handles the
 * requests, and interfaces provide the server's state.
 */
@NullMarked
package dev.cairn.transport.http;

import org.jspecify.annotations.NullMarked;
