/**
 * The HTTP pages of the client port: version, health, liveness and readiness, metrics, variables.
 *
 * <p>Read first: {@link dev.cairn.server.http.Router} (paths, CORS, host check),
 * {@link dev.cairn.server.http.HealthHandlers} (the checks and their texts), {@link dev.cairn.server.http.HealthSource}
 * (the server state that they need), {@link dev.cairn.server.http.HttpStream} (streamed responses and web sockets).
 *
 * <p>Threading: handlers run on event loops and must not block; if they have to wait, they complete the response later.
 * The package depends neither on sockets nor on the server: {@link dev.cairn.server.http.HttpHandler} handles the
 * requests, and interfaces provide the server's state.
 */
@NullMarked
package dev.cairn.server.http;

import org.jspecify.annotations.NullMarked;
