/** What etcd's {@code .proto} files lack: errors, versions and transaction builders. The subpackages are generated. */
@NullMarked
package dev.cairn.proto;

import org.jspecify.annotations.NullMarked;
