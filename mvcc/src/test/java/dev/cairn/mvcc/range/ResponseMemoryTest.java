package dev.cairn.mvcc.range;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.ResponseMemory;
import org.junit.jupiter.api.Test;

class ResponseMemoryTest {
    @Test
    void shouldRefuseBytesBeyondTheSharedLimit() throws KvException {
        ResponseMemory memory = new ResponseMemory(100);
        ResponseMemory.Share first = memory.share();
        ResponseMemory.Share second = memory.share();
        first.take(60);
        second.take(40);
        assertThatThrownBy(() -> second.take(1)).isInstanceOf(KvException.class).hasMessage("RESPONSE_TOO_LARGE");
        assertThat(memory.bytesTaken()).isEqualTo(100);
        first.close();
        first.close();
        second.take(60);
        second.close();
        assertThat(memory.bytesTaken()).isZero();
    }
}
