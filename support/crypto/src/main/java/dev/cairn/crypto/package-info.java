/**
 * Reads PEM files ({@link dev.cairn.crypto.PemBlock}), keys ({@link dev.cairn.crypto.PemKeys}) and the subjects of
 * certificates by the rules of Go, as etcd does, and creates message digests ({@link dev.cairn.crypto.Digests}).
 * Stateless. Independent of the server.
 */
@NullMarked
package dev.cairn.crypto;

import org.jspecify.annotations.NullMarked;
