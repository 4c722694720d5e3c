/**
 * The flags of the proxies: their types, and the messages and help of Cobra, the library that etcd uses for them. They
 * differ from the flags of the server.
 *
 * <p>{@link dev.cairn.config.CobraFlags} splits the command line, as it does for {@code etcdutl}. picocli is not used
 * for the rest, because it has other messages, another help text and another order of errors.
 *
 * <p>Read first: {@link dev.cairn.proxy.flags.Flag} (the definition of one flag),
 * {@link dev.cairn.proxy.flags.StartCommand} (a command whose only subcommand is {@code start}),
 * {@link dev.cairn.proxy.flags.FlagValues} (the parsed values).
 *
 * <p>Threading: everything is immutable or confined to one call. This package does not print, log or resolve names.
 */
@NullMarked
package dev.cairn.proxy.flags;

import org.jspecify.annotations.NullMarked;
