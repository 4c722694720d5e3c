package dev.cairn.junit5;

import dev.cairn.embedded.EmbeddedEtcd;

interface ClusterSource {
    EmbeddedEtcd cluster();
}
