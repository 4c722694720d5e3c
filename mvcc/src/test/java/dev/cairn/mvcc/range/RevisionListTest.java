package dev.cairn.mvcc.range;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.mvcc.Revision;
import dev.cairn.testing.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Goal: the list returns exactly the revisions that were added. Method: seeded random revisions, with
 * small and large distances.
 */
class RevisionListTest {
    private final long seed = Seed.choose();
    private final Random random = new Random(seed);

    @Test
    void shouldReturnRevisionsInInsertionOrder() {
        for (int round = 0; round < 50; round++) {
            int count = random.nextInt(5000);
            List<Revision> expected = new ArrayList<>();
            RevisionList list = new RevisionList();
            for (int i = 0; i < count; i++) {
                long main = random.nextLong() >>> (1 + random.nextInt(62));
                int sub = random.nextInt() >>> (1 + random.nextInt(31));
                Revision revision = new Revision(main, sub);
                expected.add(revision);
                list.add(revision);
            }
            List<Revision> read = new ArrayList<>();
            for (RevisionList.Cursor cursor = list.cursor(); cursor.hasNext(); ) {
                read.add(cursor.next());
            }
            assertThat(read).as("seed %d round %d", seed, round).isEqualTo(expected);
            assertThat(list.size()).isEqualTo(count);
        }
    }
}
