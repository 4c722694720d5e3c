/** The parts of etcd's API that its {@code .proto} files lack: errors and versions. The subpackages are generated. */
@NullMarked
package dev.cairn.proto;

import org.jspecify.annotations.NullMarked;
