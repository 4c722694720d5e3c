package dev.cairn.virtual;

import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/** A file or a directory, with two states: as visible to running programs, and as it would be after a power cut. */
abstract class Inode {
    static final class File extends Inode {
        Content visible = new Content();
        Content durable = new Content();
    }

    static final class Directory extends Inode {
        Map<String, Inode> visible = new ConcurrentSkipListMap<>();
        Map<String, Inode> durable = new ConcurrentSkipListMap<>();
    }
}
