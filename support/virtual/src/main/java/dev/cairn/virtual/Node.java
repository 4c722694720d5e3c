package dev.cairn.virtual;

import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/** A file or a directory, with two states: as visible to running programs, and as it would be after a power cut. */
abstract class Node {
    static final class File extends Node {
        Content visible = new Content();
        Content durable = new Content();
    }

    static final class Directory extends Node {
        Map<String, Node> visible = new ConcurrentSkipListMap<>();
        Map<String, Node> durable = new ConcurrentSkipListMap<>();
    }
}
