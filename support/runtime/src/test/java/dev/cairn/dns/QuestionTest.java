package dev.cairn.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class QuestionTest {
    /** The flags and counts of a response with two records, and the question for {@code A.b.} at offset 12. */
    private static final String HEAD = "8180 0001 0002 0000 0000  0141 0162 00 000c 0001";

    /** It leads to {@code c.b.}, which stands at offset 0x21. */
    private static final String ALIAS = "c00c 0005 0001 00000000 0004 0163 c00e";

    private static final String RECORD = "c021 000c 0001 00000000 0004 0164 c021";

    private final Question<String> question = new Question<>("a.b.", Question.PTR);

    private byte[] response(String afterId) {
        HexFormat hex = HexFormat.of();
        return hex.parseHex(hex.formatHex(question.query(), 0, 2) + afterId.replace(" ", ""));
    }

    @Test
    void shouldReadCompressedNamesBehindAnAlias() throws ProtocolException {
        assertThat(question.records(question.responseIn(response(HEAD + ALIAS + RECORD))))
                .containsExactly("d.c.b.");
    }

    @Test
    void shouldNotTakeOtherMessagesForTheResponse() {
        byte[] otherId = response(HEAD + ALIAS + RECORD);
        otherId[0]++;
        assertThat(List.of(otherId, question.query(), response(HEAD.replace("0162", "0163") + ALIAS + RECORD)))
                .allMatch(message -> question.responseIn(message) == null);
    }

    @Test
    void shouldRefuseReferralsLoopsAndPartsOfAResponse() {
        List<byte[]> bad = new ArrayList<>();
        bad.add(response(HEAD.replace("8180 0001 0002", "8100 0001 0000")));
        bad.add(response(HEAD + ALIAS.replace("0163", "c021") + RECORD));
        byte[] whole = response(HEAD + ALIAS + RECORD);
        for (int length = 0; length < whole.length; length++) {
            bad.add(Arrays.copyOf(whole, length));
        }
        for (byte[] each : bad) {
            assertThatThrownBy(() -> question.records(question.responseIn(each)))
                    .isInstanceOf(ProtocolException.class);
        }
    }
}
