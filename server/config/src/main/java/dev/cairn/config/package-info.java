/**
 * Reads the configuration of the process: flags, environment variables and the configuration file. Done once, at start.
 *
 * <p>Read first: {@link dev.cairn.config.Options} (the table from which parsing, help, environment, file keys
 * and notices are derived), {@link dev.cairn.config.CommandLine} (the grammar and the outcomes),
 * {@link dev.cairn.config.ServerConfig} (the immutable result).
 *
 * <p>Thread rule: everything here runs on the main thread before the server exists; the results are immutable. The
 * package does not log, print or exit. It returns what to print, what to log and the exit status, so that every outcome
 * can be tested. It must be cheap to load, because every start runs it first: SnakeYAML is loaded only if a file is
 * given.
 */
@NullMarked
package dev.cairn.config;

import org.jspecify.annotations.NullMarked;
