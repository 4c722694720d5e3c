package dev.cairn.etcdutl.history;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyText;
import java.util.ArrayList;
import java.util.List;

/** Counts keys, and keeps the first ones as text. */
public final class Tally {
    private final int examplesMax;
    private final List<String> examples = new ArrayList<>();
    private long count;

    Tally(int examplesMax) {
        this.examplesMax = examplesMax;
    }

    void add(ByteString key) {
        if (count++ < examplesMax) {
            examples.add(KeyText.of(key));
        }
    }

    public long count() {
        return count;
    }

    public List<String> examples() {
        return List.copyOf(examples);
    }
}
