package dev.cairn.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Test;

class GoSortTest {
    /** What {@code sort.Sort} of Go 1.27 gives for the same lists. */
    private static final long DIGEST_OF_GO = -1077487793509956617L;

    private record Element(int key, int position) {}

    private long state;

    @Test
    void shouldPutEqualElementsWhereGoDoes() {
        long digest = 0;
        for (int round = 0; round < 3000; round++) {
            List<Element> list = nextList();
            GoSort.sort(list, Comparator.comparingInt(Element::key));
            for (Element element : list) {
                digest = 31 * digest + element.position();
            }
        }
        assertThat(digest).isEqualTo(DIGEST_OF_GO);
    }

    /** In random order, sorted but for the last element, descending, or like the teeth of a saw. */
    private List<Element> nextList() {
        int size = next(300);
        int keys = 1 + next(40);
        int shape = next(4);
        List<Element> list = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            int random = next(keys);
            int key = switch (shape) {
                case 1 -> i < size - 1 ? i * keys / size : random;
                case 2 -> (size - i) / (1 + keys / 20);
                case 3 -> Math.min(i, size - i) % keys;
                default -> random;
            };
            list.add(new Element(key, i));
        }
        return list;
    }

    /** Knuth's linear congruential generator, which is easy to repeat in Go. */
    private int next(int bound) {
        state = state * 6364136223846793005L + 1442695040888963407L;
        return (int) (state >>> 33) % bound;
    }
}
