package dev.cairn.member.repair;

import java.io.IOException;

/** The data directory of a member, as its repair sees it. Every change is durable when its method returns. */
public interface RepairStorage {
    /** Returns {@link RepairRecord#NONE} if there is no readable record. */
    RepairRecord load() throws IOException;

    /** Replaces the record atomically. */
    void save(RepairRecord record) throws IOException;

    /** Deletes what an earlier repair has set aside. */
    void deleteSetAside() throws IOException;

    /** Moves the log and the store out of the way. A second call completes one that was interrupted. */
    void setAside() throws IOException;
}
