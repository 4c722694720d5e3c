package dev.cairn.admin.diagnosis;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.incident.RecentIncidents;
import dev.cairn.loops.Duty;
import dev.cairn.loops.PeriodicDuties;
import dev.cairn.loops.Watchdog;
import dev.cairn.member.MemberCore;
import dev.cairn.member.Replication;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.apply.ContactCheck;
import dev.cairn.member.guard.PeerState;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.Roster;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.proto.cairnpb.MemberData;
import dev.cairn.proto.cairnpb.MemberReport;
import dev.cairn.proto.cairnpb.PeerLink;
import dev.cairn.proto.cairnpb.ReportRequest;
import dev.cairn.proto.cairnpb.Tally;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.historypb.Position;
import dev.cairn.telemetry.logging.Logs;
import dev.cairn.telemetry.metrics.Distribution;
import dev.cairn.telemetry.metrics.Gauge;
import dev.cairn.telemetry.metrics.Metrics;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Observes one member, and adds what it knows to the member's reports. The duties run on the housekeeping thread;
 * {@link #extend} is thread-safe and never blocks.
 */
public final class SelfObserver {
    private static final Duration STATE_INTERVAL = Duration.ofMillis(100);
    private static final Duration SECOND = Duration.ofSeconds(1);

    /** More than reports are apart, plus the time that a healthy member takes to apply an entry. */
    private static final int COMMITTED_SECONDS = 4;

    /** The minute for which incidents are kept, and the time in which the peers learn of the new member. */
    private static final long RECENT_REPAIR_MILLIS = 75_000;

    private static final int SYNC_SECONDS = 6;
    private static final int FULL_QUEUE_SECONDS = 5;
    private static final int RECENT_SECONDS = 600;

    private final Replication replication;
    private final Alarms alarms;
    private final Future<?> published;
    private final MemberStatus status;
    private final SharedStore store;
    private final Metrics metrics;
    private final boolean compactsItself;
    private final Supplier<Watchdog.@Nullable Stall> stall;
    private final long startNanos = System.nanoTime();
    private final ClientTable clients = new ClientTable(startNanos);
    private final MetricSamples timeline;
    private final EventLog events;
    private final Lookback<Long> committed = new Lookback<>(COMMITTED_SECONDS, 0L);
    private final Lookback<Distribution> syncs;

    /** The first leader after a start is no change. */
    private final Lookback<Long> leaderChanges = new Lookback<>(RECENT_SECONDS, 1L);

    private final Lookback<Long> auditDropped = new Lookback<>(RECENT_SECONDS, 0L);
    private final Lookback<Long> earlierHandOvers = new Lookback<>(RECENT_SECONDS, 0L);
    private final LongSupplier handOvers;
    private final RecentIncidents incidents;
    private final long instance = new SecureRandom().nextLong();
    private final Windows windows;
    private final LinkSamples links;
    private final Lookback<Set<String>> fullQueues = new Lookback<>(FULL_QUEUE_SECONDS, Set.of());
    private final Lookback<Long> slowWatchers = new Lookback<>(Windows.SHORT_SECONDS, 0L);
    private final Trends trends = new Trends();
    private final ServerConfig config;
    private final MemberCore core;
    private final ContactCheck contact;

    private long compactedRevision;
    private volatile long compactedNanos = startNanos;

    /**
     * @param stall returns the loop that makes no progress, or null
     * @param handOvers counts the elections that a leader has asked for
     */
    public SelfObserver(
            ServerConfig config,
            MemberCore core,
            Metrics metrics,
            Supplier<Watchdog.@Nullable Stall> stall,
            LongSupplier handOvers,
            RecentIncidents incidents) {
        this.incidents = incidents;
        this.handOvers = handOvers;
        this.config = config;
        this.core = core;
        windows = new Windows(metrics, clients);
        links = new LinkSamples(metrics.network);
        replication = core.replication();
        alarms = core.stateMachine().alarms();
        published = core.published();
        this.metrics = metrics;
        this.stall = stall;
        status = replication.status();
        contact = new ContactCheck(core.stateMachine().times(), replication.reads(), config.electionTimeoutMillis());
        store = core.stateMachine().store();
        compactsItself = switch (config.autoCompactionMode()) {
            case PERIODIC -> config.autoCompactionPeriod().compareTo(Duration.ZERO) > 0;
            case REVISION -> config.autoCompactionRevisions() > 0;
        };
        timeline = new MetricSamples(metrics, clients, System.currentTimeMillis(), startNanos);
        events = new EventLog(config.name());
        syncs = new Lookback<>(SYNC_SECONDS, metrics.disk.walFsyncDurationSeconds.distribution());
    }

    public ClientTable clients() {
        return clients;
    }

    public Trends trends() {
        return trends;
    }

    public MetricSamples timeline() {
        return timeline;
    }

    /** Finds pauses of the process. For a thread that never waits for a disk. */
    public Duty pulse() {
        return PeriodicDuties.onlyEvery(
                Windows.PULSE.toNanos(), System.nanoTime(), () -> windows.pulse(System.nanoTime()));
    }

    public List<Duty> duties(long nowNanos) {
        return List.of(
                PeriodicDuties.onlyEvery(Windows.TICK.toNanos(), nowNanos, windows::tick),
                PeriodicDuties.onlyEvery(STATE_INTERVAL.toNanos(), nowNanos, this::observeState),
                PeriodicDuties.onlyEvery(SECOND.toNanos(), nowNanos, this::observeCounters),
                PeriodicDuties.onlyEvery(Trends.INTERVAL.toNanos(), nowNanos, this::observeBounds),
                PeriodicDuties.onlyEvery(ClientTable.TICK.toNanos(), nowNanos, () -> clients.tick(System.nanoTime())));
    }

    private void observeState() {
        long wallMillis = System.currentTimeMillis();
        Roster roster = Roster.of(replication.cluster());
        Watchdog.Stall stalled = stall.get();
        // The Raft loop publishes a term after its leader. In this order, an old leader never appears with a new term.
        long term = status.term();
        events.observe(
                new EventLog.State(
                        published.isDone(),
                        status.leader(),
                        term,
                        roster.members(),
                        alarms.list(AlarmType.NONE),
                        ids(roster.members(), replication.peers()::isActive),
                        stalled == null ? "" : stalled.loop(),
                        roster.repairing()),
                wallMillis);
        timeline.observe(status.hasLeader(), wallMillis, System.nanoTime());
        contact.observe(wallMillis, status.hasLeader() ? term : 0, status.committedIndex(), status.appliedIndex());
    }

    private static Set<Long> ids(List<Member> members, LongPredicate chosen) {
        Set<Long> ids = new HashSet<>();
        for (Member member : members) {
            if (chosen.test(member.id())) {
                ids.add(member.id());
            }
        }
        return ids;
    }

    private void observeCounters() {
        committed.add(status.committedIndex());
        syncs.add(metrics.disk.walFsyncDurationSeconds.distribution());
        leaderChanges.add(Math.max(1, metrics.server.leaderChangesSeenTotal.value()));
        earlierHandOvers.add(handOvers.getAsLong());
        fullQueues.add(metrics.cairn.nearlyFullQueues());
        slowWatchers.add((long) metrics.mvcc.slowWatcherTotal.value());
        List<Member> members = replication.cluster().view().members();
        links.observe(ids(members, id -> true), ids(members, replication.peers()::isActive));
        auditDropped.add(metrics.cairn.auditDropped.value());
        if (store.compactedRevision() != compactedRevision) {
            compactedRevision = store.compactedRevision();
            compactedNanos = System.nanoTime();
        }
    }

    private void observeBounds() {
        observeBudget(Bound.CONNECTION_MEMORY, "connections");
        observeBudget(Bound.LEASE_MEMORY, "leases");
        observeBudget(Bound.USER_MEMORY, "users");
        trends.add(Bound.STREAMS, clients.mostStreams().getCount(), config.maxConcurrentStreams());
        trends.add(Bound.WATCHERS, core.stateMachine().watches().watchers(), 0);
        trends.add(Bound.LEASES, core.leases().lessor().size(), 0);
    }

    private void observeBudget(Bound bound, String queue) {
        Gauge used = metrics.cairn.queueBytes.find(queue);
        Gauge limit = metrics.cairn.queueBytesMax.find(queue);
        if (used != null && limit != null) {
            trends.add(bound, (long) used.value(), (long) limit.value());
        }
    }

    private List<Tally> holders(Bound bound, Tally busiestHost) {
        Tally connections = busiestHost.toBuilder().setText("connections").build();
        return switch (bound) {
            case CONNECTION_MEMORY -> List.of(clients.mostWatchers(), clients.mostStreams(), connections);
            case WATCHERS -> List.of(clients.mostWatchers());
            case STREAMS -> List.of(clients.mostStreams());
            case DESCRIPTORS -> List.of(connections);
            case LEASE_MEMORY, LEASES -> List.of(clients.mostGrants());
            case HEAP, USER_MEMORY, DISK -> List.of();
        };
    }

    private void addSettings(Vitals.Builder vitals) {
        SharedSetting.of(config, core.accessControl().tokens().fingerprint())
                .forEach((flag, value) ->
                        vitals.addSettingsBuilder().setFlag(flag).setValue(value));
        // The others dial the peer URLs of the membership, whatever the flags say.
        Member self = replication.cluster().view().member(replication.memberId());
        if (self != null) {
            List<EtcdUrl> forClients = new ArrayList<>(config.listenClientUrls());
            forClients.addAll(config.listenClientHttpUrls());
            vitals.addAllWrongAddresses(Addresses.mismatches(true, self.peerUrls(), config.listenPeerUrls()));
            vitals.addAllWrongAddresses(
                    Addresses.mismatches(false, self.clientUrls(), config.isEmbedded() ? List.of() : forClients));
        }
    }

    /**
     * Adds the parts that the request asks for.
     *
     * @param ofHost the vitals that come from files and from requests to the peers
     */
    public MemberReport extend(MemberReport basis, Vitals ofHost, ReportRequest request) {
        MemberReport.Builder report = basis.toBuilder();
        if (request.getVitals()) {
            addTo(report.setVitals(ofHost).getVitalsBuilder());
            addTroubles(report.getVitalsBuilder());
            addSettings(report.getVitalsBuilder());
            addData(report.getVitalsBuilder());
            report.getVitalsBuilder().addAllResources(trends.report(bound -> holders(bound, ofHost.getBusiestHost())));
        }
        if (request.hasTimeline()) {
            report.addAllSamples(MetricSamples.select(timeline.samples(), request.getTimeline()));
        }
        if (request.getEvents()) {
            report.addAllEvents(events.events());
        }
        if (request.getClients() > 0) {
            int limit = Math.min(request.getClients(), ClientLoads.ROWS_MAX);
            report.setClients(clients.report(report.getId(), limit, System.nanoTime()));
        }
        return report.build();
    }

    private void addData(Vitals.Builder vitals) {
        vitals.addData(
                dataOf(replication.memberId(), replication.divergence().own().position()));
        for (PeerState peer : replication.divergence().peers()) {
            vitals.addData(dataOf(peer.member(), peer.position())
                    .setDiffersIndex(peer.differenceIndex())
                    .setForked(peer.forked())
                    .setOutdated(peer.outdated()));
        }
        for (HashKv hash : store.compactionHashes()) {
            vitals.addCompactionHashesBuilder()
                    .setRevision(hash.hashRevision())
                    .setPreviousRevision(hash.compactRevision())
                    .setHash(hash.hash());
        }
    }

    private static MemberData.Builder dataOf(long member, Position position) {
        return MemberData.newBuilder()
                .setMember(member)
                .setAppliedIndex(position.getIndex())
                .setRevision(position.getRevision())
                .setKeys(position.getKeys());
    }

    private void addTroubles(Vitals.Builder vitals) {
        Set<String> full = new TreeSet<>(fullQueues.oldest());
        fullQueues.all().forEach(full::retainAll);
        vitals.setInstance(instance)
                .setMayVote(replication.replica() == null)
                .addAllWindows(windows.report())
                .setHandOvers(handOvers.getAsLong() - earlierHandOvers.oldest())
                .setScrubDamaged(metrics.scrub.damaged.value() > 0)
                .setScrubFailing(metrics.scrub.failing.value() > 0)
                .addAllFullQueues(full)
                .addAllFailingClients(clients.failingClients())
                .setSlowWatchers(Collections.min(slowWatchers.all()))
                .setFileBytes(store.sizeOnDisk())
                .setLogBusyMillis(
                        TimeUnit.NANOSECONDS.toMillis(replication.log().busyNanos(System.nanoTime())))
                .setDefragmenting(metrics.disk.defragInflight.value() > 0);
        clients.addFutureWatches(vitals);
        vitals.setRecentRepair(replication.cluster().view().replaced().stream()
                .anyMatch(repair -> Math.abs(vitals.getTimeMillis() - repair.atMillis()) < RECENT_REPAIR_MILLIS));
        for (PeerLink.Builder link : vitals.getLinksBuilderList()) {
            links.addTo(link.setActive(replication.peers().isActive(link.getMember())));
        }
        for (RecentIncidents.Count count : incidents.counts(System.nanoTime())) {
            vitals.addIncidentsBuilder()
                    .setText(count.incident().name())
                    .setCount(count.times())
                    .setDetail(count.detail());
        }
        for (Logs.Warning line : Logs.recentWarnings()) {
            vitals.addWarningsBuilder()
                    .setText(line.message())
                    .setCount(line.count())
                    .setDetail(line.fields());
        }
    }

    private void addTo(Vitals.Builder vitals) {
        long nowNanos = System.nanoTime();
        Watchdog.Stall stalled = stall.get();
        Runtime runtime = Runtime.getRuntime();
        Distribution earlierSyncs = syncs.oldest();
        vitals.setTimeMillis(System.currentTimeMillis())
                .setUptimeMillis(TimeUnit.NANOSECONDS.toMillis(nowNanos - startNanos))
                .setLeader(status.leader())
                .setTerm(status.term())
                .setCommittedIndex(status.committedIndex())
                .setEarlierCommittedIndex(committed.oldest())
                .setRevision(store.currentRevision())
                .setCompactRevision(Math.max(0, store.compactedRevision()))
                .setUncompactedMillis(TimeUnit.NANOSECONDS.toMillis(Math.max(0, nowNanos - compactedNanos)))
                .setAutoCompaction(compactsItself)
                .setElections(Math.max(0, metrics.server.leaderChangesSeenTotal.value() - leaderChanges.oldest()))
                .setStall(stalled == null ? "" : stalled.text())
                .setHeapBytes(runtime.totalMemory() - runtime.freeMemory())
                .setHeapMaxBytes(runtime.maxMemory())
                .setSyncs(MetricSamples.latency(
                        metrics.disk.walFsyncDurationSeconds.distribution().since(earlierSyncs)))
                .setAuditFailing(metrics.cairn.auditFailing.value() > 0)
                .setAuditDropped(metrics.cairn.auditDropped.value() - auditDropped.oldest());
        for (AlarmMember alarm : alarms.list(AlarmType.NONE)) {
            vitals.addAlarmsBuilder()
                    .setMember(alarm.getMemberID())
                    .setType(alarm.getAlarm().name());
        }
    }
}
