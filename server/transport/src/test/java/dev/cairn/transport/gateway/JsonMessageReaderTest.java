package dev.cairn.transport.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.MemberRemoveRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The error messages were observed on etcd 3.7.1, which puts one of two different spaces after the first word. */
class JsonMessageReaderTest {
    private final JsonMessageReader reader = new JsonMessageReader();

    private RangeRequest range(String json) throws JsonFormatException {
        return reader.read(json.getBytes(StandardCharsets.UTF_8), RangeRequest.getDefaultInstance());
    }

    @Test
    void shouldReadWhatEtcdReads() throws JsonFormatException {
        assertThat(
                        range(
                                "{\"key\":\"-_8\",\"range_end\":\"+/8=\",\"limit\":\"7\",\"sortOrder\":\"DESCEND\",\"sort_target\":2,"
                                        + "\"serializable\":true,\"minModRevision\":1.20e1,\"keys_only\":null,\"unknown\":{\"x\":[1,\"\\ud83d\\ude00\"]}}"))
                .isEqualTo(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFrom(new byte[] {(byte) 0xfb, (byte) 0xff}))
                        .setRangeEnd(ByteString.copyFrom(new byte[] {(byte) 0xfb, (byte) 0xff}))
                        .setLimit(7)
                        .setSortOrder(RangeRequest.SortOrder.DESCEND)
                        .setSortTarget(RangeRequest.SortTarget.CREATE)
                        .setSerializable(true)
                        .setMinModRevision(12)
                        .build());
        assertThat(range("{\"sort_order\":\"NOBODY\"}")).isEqualTo(RangeRequest.getDefaultInstance());
        assertThat(range("{\"sort_order\":77}").getSortOrderValue()).isEqualTo(77);
        assertThat(reader.read(
                                "{\"ID\":\"18446744073709551615\"}".getBytes(StandardCharsets.UTF_8),
                                MemberRemoveRequest.getDefaultInstance())
                        .getID())
                .isEqualTo(-1);
        assertThat(reader.read(
                                "{\"filters\":[\"NODELETE\",\"WHAT\",0]}".getBytes(StandardCharsets.UTF_8),
                                WatchCreateRequest.getDefaultInstance())
                        .getFiltersValueList())
                .containsExactly(1, 0);
    }

    /** Go reads the first token of the text, and an exponent without digits belongs to it if anything follows. */
    @Test
    void shouldReadTheNumberAtTheStartOfAText() throws JsonFormatException {
        assertThat(range("{\"limit\":\"12e}34\"}").getLimit()).isEqualTo(12);
        assertThat(range("{\"limit\":\"12e1,\"}").getLimit()).isEqualTo(120);
        for (String invalid : List.of("12e", "12e-}", "12e1e}", "12ex", "12.}")) {
            assertThatThrownBy(() -> range("{\"limit\":\"" + invalid + "\"}"))
                    .as(invalid)
                    .hasMessageContaining("int64");
        }
    }

    @Test
    void shouldReadBackWhatIsWritten() throws JsonFormatException {
        PutRequest put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("<k&\">"))
                .setValue(ByteString.copyFrom(new byte[] {0, -1, 62, 63}))
                .setLease(Long.MIN_VALUE)
                .setPrevKv(true)
                .build();
        assertThat(reader.read(MessageWriter.response(put), PutRequest.getDefaultInstance()))
                .isEqualTo(put);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "[]|proto: syntax error ($): unexpected token [",
                "null|proto: syntax error ($): unexpected token null",
                "{\"key\":12}|proto: ($.key): invalid value for bytes field key: 12",
                "{\"rangeEnd\":\"a!\"}|proto: ($.rangeEnd): invalid value for bytes field rangeEnd: \"a!\"",
                "{\"key\":\"\",\"key\":\"\"}|proto: ($.key): duplicate field \"key\"",
                "{\"limit\":1.5}|proto: ($.limit): invalid value for int64 field limit: 1.5",
                "{\"limit\":9223372036854775808}|proto: ($.limit): invalid value for int64 field limit: 9223372036854775808",
                "{\"limit\":\" 1\"}|proto: ($.limit): invalid value for int64 field limit: \" 1\"",
                "{\"serializable\":\"true\"}|proto: ($.serializable): invalid value for bool field serializable: \"true\"",
                "{\"key\":\"\\ud800\"}|malformed JSON near line 1 column 16",
                "{\"key\":\"\\ud800abcdefg\"}|malformed JSON near line 1 column 23",
                "{\"sort_order\":{}}|proto: ($.sort_order): invalid value for enum field sortOrder: {",
            })
    void shouldReportTheErrorAndItsPlace(String json, String message) {
        assertThatThrownBy(() -> range(json))
                .isInstanceOf(JsonFormatException.class)
                .hasMessage(message);
    }

    @Test
    void shouldSkipUnknownFieldsUpToTheDepthLimit() throws JsonFormatException {
        String deepest = "[".repeat(9_999) + "]".repeat(9_999);
        assertThat(range("{\"x\":" + deepest + ",\"limit\":1}").getLimit()).isEqualTo(1);
        assertThatThrownBy(() -> range("{\"x\":[" + deepest + "]}")).hasMessage("exceeded max depth");
    }

    @Test
    @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldReadLongNumbersInLinearTime() throws JsonFormatException {
        String json = "{\"x\":184467440737095516160,\"limit\":7." + "0".repeat(3_000_000) + "}";
        assertThat(range(json).getLimit()).isEqualTo(7);
    }

    @ParameterizedTest
    @CsvSource({"100, 100", "-0.0e99, 0", "-1.50e+2, -150", "1200e-2, 12", "0.000000000000000000000007e24, 7"})
    void shouldReadIntegersInAnyNotation(String text, long value) throws JsonFormatException {
        assertThat(range("{\"limit\":" + text + "}").getLimit()).isEqualTo(value);
    }

    @Test
    void shouldRefuseInvalidUtf8() {
        byte[] notUtf8 = "{\"key\":\"x\"}".getBytes(StandardCharsets.UTF_8);
        notUtf8[8] = (byte) 0xff;
        assertThatThrownBy(() -> reader.read(notUtf8, RangeRequest.getDefaultInstance()))
                .hasMessage("malformed JSON: invalid UTF-8");
    }

    @Test
    void shouldRejectTwoFieldsOfAOneof() {
        String json = "{\"success\":[{\"request_put\":{},\"request_range\":{}}]}";
        assertThatThrownBy(() -> reader.read(json.getBytes(StandardCharsets.UTF_8), TxnRequest.getDefaultInstance()))
                .hasMessage("proto: ($.success[0].request_range): error parsing \"request_range\","
                        + " oneof etcdserverpb.RequestOp.request is already set");
    }

    @Test
    void shouldLimitTheDepth() {
        String json = "{}";
        for (int i = 0; i < 60; i++) {
            json = "{\"success\":[{\"request_txn\":" + json + "}]}";
        }
        byte[] deep = json.getBytes(StandardCharsets.UTF_8);
        assertThatThrownBy(() -> reader.read(deep, TxnRequest.getDefaultInstance()))
                .hasMessage("proto: exceeded max recursion depth");
    }
}
