/**
 * etcd for tests with JUnit Jupiter 5.12 or later: {@link dev.cairn.junit5.EtcdTest} for most of them,
 * {@link dev.cairn.junit5.EtcdClusterExtension} for a cluster of one's own. Part of Cairn's Java API.
 */
@NullMarked
package dev.cairn.junit5;

import org.jspecify.annotations.NullMarked;
