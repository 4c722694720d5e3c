package dev.cairn.clientcore.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.Compare;
import dev.cairn.client.Op;
import dev.cairn.client.Txn;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import org.junit.jupiter.api.Test;

class ApiMessagesTest {
    @Test
    void shouldCompareATextAsAPutWritesIt() {
        String halfOfAPair = Character.toString(0x1f4a1).substring(1);

        TxnRequest request =
                ApiMessages.txn(Txn.when(Compare.hasValue("key", halfOfAPair)).then(Op.put("key", halfOfAPair)));

        assertThat(request.getCompare(0).getValue())
                .isEqualTo(request.getSuccess(0).getRequestPut().getValue());
    }
}
