package dev.cairn.mvcc.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Table;
import org.junit.jupiter.api.Test;

/** Goal: the journal is bounded, and never claims a range of entries of which it lacks a change. */
class TableJournalTest {
    /** Has room for five changes. */
    private final TableJournal journal = new TableJournal(860);

    private void revokeTwo(long revision, long index) {
        journal.changed(Table.LEASE, ByteString.copyFromUtf8("a"), null);
        journal.changed(Table.LEASE, ByteString.copyFromUtf8("b"), null);
        journal.applied(revision, index);
    }

    private static String text(TableChanges range) {
        return range.afterIndex() + " "
                + range.changes().stream().map(TableChanges.Change::index).toList() + " " + range.lastIndex();
    }

    @Test
    void shouldKeepNothingUntilItIsEnabled() {
        revokeTwo(1, 10);
        journal.applied(1, 11);

        assertThat(text(journal.read(-1, 1, 1))).isEqualTo("10 [] 11");
    }

    @Test
    void shouldExtendARangeToTheChangesAroundIt() {
        journal.enable();
        revokeTwo(1, 10);
        revokeTwo(2, 20);
        journal.applied(3, 25);

        assertThat(text(journal.read(-1, 1, 1))).isEqualTo("0 [10, 10] 19");
        assertThat(text(journal.read(-1, 2, 2))).isEqualTo("10 [20, 20] 25");
        assertThat(text(journal.read(22, 2, 3))).isEqualTo("20 [] 25");
    }

    @Test
    void shouldLeaveOutAnEntryThatItHasPartlyForgotten() {
        journal.enable();
        revokeTwo(1, 10);
        revokeTwo(1, 20);
        revokeTwo(1, 30);

        assertThat(text(journal.read(-1, 1, 1))).isEqualTo("10 [20, 20, 30, 30] 30");
    }
}
