/**
 * TLS and listeners: compares our server with a real etcd that uses the same certificates, with openssl, curl and
 * etcdctl as clients, and replaces certificate files under load.
 *
 * <p>Read first: {@link dev.cairn.testing.tls.Authority} (certificates of every kind), {@code TlsDuel} (two servers,
 * one client).
 */
@NullMarked
package dev.cairn.it.tls;

import org.jspecify.annotations.NullMarked;
