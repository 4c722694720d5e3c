package dev.cairn.remote;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.client.Credentials;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.remote.SimMember.Mode;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One run of real clients against three simulated members: a calm start, faults, and then the check of progress. */
final class TransportSimulation {
    private static final int MEMBERS = 3;

    /** How the clients reach the members. */
    private enum Topology {
        ENDPOINTS,
        ONE_NAME,
        BALANCER
    }

    private enum Fault {
        MEMBER,
        ALL_MEMBERS,
        CUT,
        BLACK_HOLE,
        NAME_SERVICE,
        NEW_ADDRESSES,
        COMPACTION,
        RESTORE,
        WIPE,
        PASSWORD,
        USER,
        PERMISSION,
        SUPPLIER
    }

    private final Random random;
    private final SimNetwork network;
    private final SimLedger ledger = new SimLedger();
    private final Topology topology;
    private final List<MemberUrl> urls = new ArrayList<>();
    private final List<SimMember> members = new ArrayList<>();
    private final List<String> story = new ArrayList<>();

    /** Belongs to a busy other cluster. In some runs, the endpoints or the name lead to it too. */
    private final SimMember stray;

    private final boolean listsStray;
    private SimStore store;
    private SimStore backup;
    private long clusters;

    /** What the clients' supplier returns; null while it throws. */
    private @Nullable String secret = "first";

    /** Whether all endpoints have only ever served the first cluster. */
    private boolean original = true;

    /** The members from this index on are gone for good. */
    private int size = MEMBERS;

    /** The balancer chooses among the members below this index. */
    private int balanced = MEMBERS;

    TransportSimulation(Random random) {
        this.random = random;
        network = new SimNetwork(random);
        topology = oneOf(List.of(Topology.values()));
        listsStray = random.nextBoolean();
        stray = newStray(1L << 40);
        stray.become(Mode.DOWN);
        store = new SimStore(network, ledger, ++clusters, 1);
        store.demandsLogin = random.nextBoolean();
        store.password = random.nextInt(4) == 0 ? null : secret;
        writeDirectly();
        backup = store.copy(store.id, 0);
        IntStream.range(0, MEMBERS).forEach(i -> members.add(new SimMember(network, store)));
        if (random.nextInt(3) == 0) {
            network.bytesPerSecond = 300_000;
        }
        publishAddresses();
        new TreeSet<>(network.names.keySet()).forEach(name -> urls.add(new MemberUrl(false, name, 2379)));
    }

    private <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private SimMember newStray(long revision) {
        SimMember member = new SimMember(network, new SimStore(network, ledger, ++clusters, revision));
        member.stray = true;
        return member;
    }

    private void publishAddresses() {
        SimMember gone = newStray(1);
        gone.become(Mode.DOWN);
        network.listeners.replaceAll((address, former) -> () -> gone);
        List<InetSocketAddress> addresses = new ArrayList<>();
        IntStream.range(0, MEMBERS).forEach(i -> addresses.add(network.listen(() -> members.get(i))));
        if (listsStray) {
            addresses.add(network.listen(() -> stray));
        }
        switch (topology) {
            case ENDPOINTS ->
                IntStream.range(0, addresses.size())
                        .forEach(i -> network.names.put("etcd-" + i, List.of(addresses.get(i))));
            case ONE_NAME -> network.names.put("etcd", addresses);
            case BALANCER ->
                network.names.put("etcd", List.of(network.listen(() -> members.get(random.nextInt(balanced)))));
        }
    }

    private BlockingClient connect() {
        return network.startClient(
                urls, plain -> plain.as(() -> new Credentials("user", Objects.requireNonNull(secret))));
    }

    /** Returns a fingerprint of the run. */
    long run() {
        try {
            simulate();
            return network.fingerprint();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(e.getMessage() + "\nwith " + topology + " after " + story, e);
        }
    }

    private void simulate() {
        List<SimApplication> applications = Stream.generate(
                        () -> new SimApplication(network, ledger, connect(), () -> store))
                .limit(2)
                .toList();
        applications.forEach(SimApplication::start);
        AtomicBoolean contact = new AtomicBoolean();
        connect().addQuorumListener(contact::set);
        network.every(Duration.ofMillis(250), () -> store.expireLeases());
        network.runFor(Duration.ofSeconds(3));
        // A client takes the first cluster that answers, so the stray one starts later.
        stray.become(Mode.UP);
        disturb();

        heal();
        leaveOneMemberBehind();
        network.runFor(Duration.ofSeconds(30));
        IntStream.range(0, 100).forEach(i -> writeDirectly());
        long sinceNanos = network.nanoTime();
        network.runFor(Duration.ofSeconds(40));
        applications.forEach(application -> application.writes = false);
        network.runFor(Duration.ofSeconds(1));
        List<SimChannel> lasting = new ArrayList<>(network.channels);
        String last = writeDirectly();
        network.runFor(Duration.ofSeconds(2));

        applications.forEach(application -> application.checkProgress(sinceNanos, last));
        assertThat(contact).as("the contact of an idle client").isTrue();
        assertThat(ledger.refused).as("refused writes").noneMatch(ledger.writes::containsKey);
        // A survey's connection lasts only at a member that is frozen.
        lasting.removeIf(channel -> channel.isTerminated() || channel.member.mode() == Mode.FROZEN);
        assertThat(lasting.size()).as("lasting connections").isEqualTo(network.clients.size());
    }

    private String writeDirectly() {
        String value = ledger.newValue();
        store.put(PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(SimApplication.DATA + 0))
                .setValue(ByteString.copyFromUtf8(value))
                .build());
        return value;
    }

    /** Each run has only some kinds of faults, so that each kind is frequent in some runs. */
    private void disturb() {
        List<Fault> kinds =
                Stream.generate(() -> oneOf(List.of(Fault.values()))).limit(4).toList();
        for (int round = 0; round < 8; round++) {
            if (random.nextBoolean()) {
                backup = store.copy(store.id, 0);
            }
            inject(oneOf(kinds));
            network.runFor(Duration.ofMillis(random.nextInt(random.nextBoolean() ? 2000 : 20_000)));
            if (random.nextInt(3) == 0) {
                heal();
                network.runFor(Duration.ofMillis(random.nextInt(5000)));
            }
        }
    }

    private void inject(Fault fault) {
        story.add(fault.name());
        Mode mode = oneOf(List.of(Mode.values()));
        switch (fault) {
            case MEMBER -> members.get(random.nextInt(size)).become(mode);
            case ALL_MEMBERS ->
                members.stream().limit(size).filter(member -> !member.stray).forEach(member -> member.become(mode));
            case CUT -> List.copyOf(network.channels).forEach(SimChannel::cut);
            case BLACK_HOLE -> network.channels.forEach(channel -> channel.blackHole = true);
            case NAME_SERVICE -> network.resolves = false;
            case NEW_ADDRESSES -> {
                publishAddresses();
                List.copyOf(network.channels).forEach(SimChannel::cut);
            }
            case COMPACTION -> store.compacted = store.revision;
            case RESTORE -> restore();
            case WIPE -> wipe();
            case PASSWORD, USER -> {
                store.password = fault == Fault.USER ? null : ledger.newValue();
                store.tokens.clear();
            }
            case PERMISSION -> store.permits = false;
            case SUPPLIER -> {
                secret = null;
                store.tokens.clear();
            }
        }
    }

    /** Without a new ID and without a higher revision, no client can tell a restore. So each has one, or both. */
    private void restore() {
        if (size < MEMBERS) {
            return;
        }
        boolean bumps = random.nextBoolean();
        boolean keepsId = bumps && random.nextInt(3) == 0;
        if (bumps && original && topology == Topology.ENDPOINTS && random.nextBoolean()) {
            size = 1;
        }
        story.add("bump=" + bumps + " sameId=" + keepsId + " size=" + size);
        original = false;
        store = backup.copy(keepsId ? store.id : ++clusters, bumps ? store.revision + 1000 : 0);
        members.forEach(member -> member.become(Mode.DOWN));
        IntStream.range(0, size).forEach(i -> members.set(i, new SimMember(network, store)));
    }

    /**
     * A member loses its data and bootstraps a cluster alone. Behind a balancer, that could be all that a client sees.
     */
    private void wipe() {
        if (topology != Topology.BALANCER && size == MEMBERS) {
            original = false;
            if (random.nextBoolean()) {
                members.forEach(member -> member.become(Mode.DOWN));
            }
            members.set(0, newStray(1)).become(Mode.DOWN);
        }
    }

    private void heal() {
        story.add("heal");
        if (members.get(0).stray) {
            members.set(0, new SimMember(network, store)).become(Mode.DOWN);
        }
        members.subList(0, size).forEach(member -> member.become(Mode.UP));
        network.resolves = true;
        store.permits = true;
        store.password = Objects.requireNonNullElse(store.password, "created");
        secret = store.password;
    }

    /** The cluster serves new clients without this member. A balancer drops it, but keeps its connections. */
    private void leaveOneMemberBehind() {
        network.runFor(Duration.ofSeconds(10));
        if (size == MEMBERS) {
            Mode mode = random.nextBoolean() ? Mode.CUT_OFF : oneOf(List.of(Mode.values()));
            story.add("one member stays " + mode);
            members.get(MEMBERS - 1).become(mode);
            network.runFor(Duration.ofSeconds(5));
            balanced = MEMBERS - 1;
        }
    }
}
