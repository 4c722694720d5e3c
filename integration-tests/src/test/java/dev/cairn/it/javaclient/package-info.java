/** Cairn's Java client: in the process, against Cairn, and against the real etcd. */
package dev.cairn.it.javaclient;
