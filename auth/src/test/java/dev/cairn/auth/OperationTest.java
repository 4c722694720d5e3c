package dev.cairn.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Checks that the table is complete, so that a new RPC or kind of log entry cannot remain without a rule. */
class OperationTest {
    @Test
    void shouldHaveRowForEachRpc() {
        Set<Operation> seen = EnumSet.noneOf(Operation.class);
        List<ServiceDescriptor> services =
                new ArrayList<>(PutRequest.getDescriptor().getFile().getServices());
        services.addAll(PrefixQuota.getDescriptor().getFile().getServices());
        for (ServiceDescriptor service : services) {
            for (MethodDescriptor method : service.getMethods()) {
                String name = service.getFullName() + "/" + method.getName();
                Operation operation = Operation.ofRpc(name);
                assertThat(operation).as(name).isNotNull();
                if (operation != null) {
                    assertThat(seen.add(operation))
                            .as("%s has a row of its own", name)
                            .isTrue();
                }
            }
        }
        // The remaining operations are those that members propose by themselves.
        assertThat(EnumSet.complementOf(EnumSet.copyOf(seen)))
                .containsExactly(
                        Operation.LEASE_CHECKPOINT,
                        Operation.CLUSTER_VERSION_SET,
                        Operation.CLUSTER_MEMBER_ATTRIBUTES_SET,
                        Operation.DOWNGRADE_INFO_SET,
                        Operation.DOWNGRADE_VERSION_TEST);
        assertThat(Operation.ofRpc("v3lockpb.Lock/Lock")).isNull();
    }

    @Test
    void shouldHaveRowForEachKindOfLogEntry() {
        Set<Operation> seen = EnumSet.noneOf(Operation.class);
        for (FieldDescriptor field : InternalRaftRequest.getDescriptor().getFields()) {
            if (field.getName().equals("header") || field.getName().equals("ID")) {
                continue;
            }
            InternalRaftRequest.Builder entry = InternalRaftRequest.newBuilder();
            entry.setField(field, entry.newBuilderForField(field).build());
            Operation operation = Operation.of(entry.build());
            assertThat(operation).as(field.getName()).isNotNull();
            if (operation != null) {
                assertThat(seen.add(operation)).as(field.getName()).isTrue();
                // The operation and the field have matching names.
                String plain =
                        field.getName().replaceFirst("^auth_(?=user|role)", "").replace("_", "");
                assertThat(operation.name().toLowerCase(java.util.Locale.ROOT).replace("_", ""))
                        .startsWith(plain.substring(0, Math.min(plain.length(), 7)));
            }
        }
        assertThat(Operation.of(InternalRaftRequest.getDefaultInstance())).isNull();
    }

    @Test
    void shouldCheckOnArrivalOnlyWhatDependsOnTheUserAlone() {
        assertThat(Operation.DEFRAGMENT.isCheckedOnArrival()).isTrue();
        assertThat(Operation.RANGE.isCheckedOnArrival()).isFalse();
        assertThat(Operation.AUTHENTICATE.isCheckedOnArrival()).isFalse();
    }
}
