package dev.cairn.junit5;

import dev.cairn.embedded.EmbeddedEtcd;

/** Makes the compiler keep the signature by which programs call {@code cluster()} that were compiled earlier. */
interface ClusterSource {
    EmbeddedEtcd cluster();
}
