/** The metrics of an embedded etcd in an application's Micrometer registry. Part of Cairn's Java API. */
@NullMarked
package dev.cairn.micrometer;

import org.jspecify.annotations.NullMarked;
