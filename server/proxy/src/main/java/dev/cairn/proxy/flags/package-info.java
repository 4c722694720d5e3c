/**
 * The command lines of the proxies: GNU flags with the syntax, messages and help of the library that etcd uses for
 * them. They differ from the flags of the server.
 *
 * <p>picocli is not used. It has other messages, and decides otherwise on {@code -hx}, {@code --help --unknown},
 * {@code --name --} and the order of errors. It could replace only the loop that splits the arguments.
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
