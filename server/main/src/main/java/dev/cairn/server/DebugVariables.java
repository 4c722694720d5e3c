package dev.cairn.server;

import dev.cairn.files.ProcessLimits;
import dev.cairn.json.JsonWriter;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.member.request.Completion;
import dev.cairn.raft.RaftStatus;
import dev.cairn.transport.profile.FlagNames;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The variables under {@code /debug/vars}, with etcd's names: the names of the flags, the limit of open files, memory
 * figures as far as a Java process has equivalents, and the state of the Raft core. Thread-safe.
 */
final class DebugVariables {
    private final RaftGroup raft;
    private final List<String> commandLine = FlagNames.ofProcess();

    DebugVariables(RaftGroup raft) {
        this.raft = raft;
    }

    /** The variables as JSON texts. The Raft state is left out if the Raft core does not answer. */
    CompletionStage<Map<String, String>> read() {
        Map<String, String> variables = new TreeMap<>();
        variables.put("cmdline", new JsonWriter().strings(commandLine).toString());
        variables.put("file_descriptor_limit", String.format("%.0f", ProcessLimits.openFiles()));
        variables.put("memstats", memory());
        CompletableFuture<Map<String, String>> read = new CompletableFuture<>();
        raft.status(Completion.of(
                status -> {
                    variables.put("raft.status", text(status));
                    read.complete(variables);
                },
                error -> read.complete(variables)));
        return read;
    }

    private static String memory() {
        MemoryUsage heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
        MemoryUsage other = ManagementFactory.getMemoryMXBean().getNonHeapMemoryUsage();
        long collections = 0;
        long millis = 0;
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            collections += Math.max(0, collector.getCollectionCount());
            millis += Math.max(0, collector.getCollectionTime());
        }
        return new JsonWriter()
                .beginObject()
                .field("Alloc", heap.getUsed())
                .field("Sys", heap.getCommitted() + other.getCommitted())
                .field("HeapAlloc", heap.getUsed())
                .field("HeapSys", heap.getCommitted())
                .field("HeapIdle", heap.getCommitted() - heap.getUsed())
                .field("HeapInuse", heap.getUsed())
                .field("OtherSys", other.getCommitted())
                .field("PauseTotalNs", millis * 1_000_000)
                .field("NumGC", collections)
                .endObject()
                .toString();
    }

    /** The format of etcd's Raft status. */
    private static String text(RaftStatus status) {
        JsonWriter json = new JsonWriter()
                .beginObject()
                .field("id", MemberIdentity.hex(status.id()))
                .field("term", status.hardState().term())
                .field("vote", MemberIdentity.hex(status.hardState().vote()))
                .field("commit", status.hardState().commit())
                .field("lead", MemberIdentity.hex(status.softState().leader()))
                .field("raftState", status.softState().role().wireName())
                .field("applied", status.applied());
        json.name("progress").beginObject();
        status.progress().forEach((member, progress) -> {
            json.name(MemberIdentity.hex(member)).beginObject();
            json.field("match", progress.match()).field("next", progress.next());
            json.field("state", progress.state().wireName()).endObject();
        });
        json.endObject().field("leadtransferee", MemberIdentity.hex(status.leadTransferee()));
        return json.endObject().toString();
    }
}
