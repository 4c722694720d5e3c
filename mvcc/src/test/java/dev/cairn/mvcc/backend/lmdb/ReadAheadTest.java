package dev.cairn.mvcc.backend.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ReadAheadTest {
    private final List<Long> blocks = new ArrayList<>();
    private final ReadAhead readAhead = new ReadAhead(offset -> blocks.add(offset / ReadAhead.BLOCK_BYTES));

    private void reach(long... positions) {
        LongStream.of(positions).forEach(block -> readAhead.reached(block * ReadAhead.BLOCK_BYTES + 100));
    }

    @Test
    void shouldRequestEachBlockAheadOfAScanOnce() {
        reach(100, 100, 101, 102, 101, 103, 105);

        assertThat(blocks)
                .isEqualTo(LongStream.rangeClosed(101, 105 + ReadAhead.BLOCKS_AHEAD)
                        .boxed()
                        .toList());
    }

    @Test
    void shouldRequestNothingForScatteredReads() {
        reach(100, 5000, 70, 900, 899);

        assertThat(blocks).isEmpty();
    }
}
