package dev.cairn.proxy.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.List;
import org.junit.jupiter.api.Test;

class FragmentsTest {
    private final MemoryAccount memory = MemoryPlan.ofProxy(64 << 20).account(MemoryUse.RESPONSES);

    /** A revision has room for one value of this size, and the account for two. */
    private final int largeBytes = (int) (memory.limit() / 5);

    private final Fragments fragments = new Fragments(memory);

    private static Event event(long revision, int valueBytes, int previousBytes) {
        return Event.newBuilder()
                .setKv(KeyValue.newBuilder()
                        .setModRevision(revision)
                        .setValue(ByteString.copyFrom(new byte[valueBytes])))
                .setPrevKv(KeyValue.newBuilder().setValue(ByteString.copyFrom(new byte[previousBytes])))
                .build();
    }

    private static WatchResponse response(boolean continues, Event... events) {
        return WatchResponse.newBuilder()
                .setFragment(continues)
                .addAllEvents(List.of(events))
                .build();
    }

    private static Fragments.Revisions complete(Event... events) {
        return new Fragments.Revisions(List.of(events), true);
    }

    @Test
    void shouldPassOnEachRevisionOnceItIsWhole() {
        Event five = event(5, 1, 1);
        Event six = event(6, 1, 1);
        Event seven = event(7, 1, 1);
        assertThat(fragments.add(response(true, five, six))).isEqualTo(complete(five));
        assertThat(fragments.add(response(true, six))).isEqualTo(complete());
        assertThat(fragments.add(response(true, seven))).isEqualTo(complete(six, six));
        assertThat(fragments.add(response(false, seven))).isEqualTo(complete(seven, seven));
        assertThat(memory.used()).isZero();
    }

    @Test
    void shouldDropPreviousValuesBeforeItGivesUp() {
        Event deletion = event(5, 0, largeBytes);
        fragments.add(response(true, deletion));
        fragments.add(response(true, deletion));
        assertThat(fragments.add(response(false, deletion)))
                .isInstanceOfSatisfying(Fragments.Revisions.class, whole -> {
                    assertThat(whole.events()).hasSize(3);
                    assertThat(whole.withPrevious()).isFalse();
                });

        fragments.add(response(true, event(6, largeBytes, 0)));
        assertThat(fragments.add(response(true, event(6, largeBytes, 0)))).isEqualTo(Fragments.Overflow.TOO_LARGE);
        assertThat(memory.used()).isZero();
    }

    @Test
    void shouldLeaveTheMemoryToTheWatchThatCameFirst() {
        Event large = event(5, largeBytes, 0);
        fragments.add(response(true, large));
        for (int i = 0; i < 3; i++) {
            new Fragments(memory).add(response(true, large));
        }
        assertThat(new Fragments(memory).add(response(true, large))).isEqualTo(Fragments.Overflow.NO_ROOM_NOW);
        assertThat(fragments.add(response(false, large))).isEqualTo(complete(large, large));
    }
}
