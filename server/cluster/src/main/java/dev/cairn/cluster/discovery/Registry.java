package dev.cairn.cluster.discovery;

import com.google.protobuf.ByteString;
import dev.cairn.config.DiscoverySettings;
import dev.cairn.gotext.GoDuration;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.transport.net.EventLoops;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * v3 discovery: finds the founding members through the keys of a token, in etcd's format:
 * <pre>
 * /_etcd/registry/TOKEN/_config/size        the number of founding members; put by the operator
 * /_etcd/registry/TOKEN/members/MEMBER-ID   name=url,... of one member; put by that member
 * </pre>
 *
 * <p>A founding member puts its key and waits until the configured number has registered. Members that register after
 * that are refused. A failed attempt is repeated without limit, after a pause that doubles up to 256 s, because the
 * service may be started after the members.
 *
 * <p>Confined to the thread that starts the member; blocks.
 */
public final class Registry {
    private static final Logger LOG = LoggerFactory.getLogger(Registry.class);
    private static final String PREFIX = "/_etcd/registry/";
    private static final int DOUBLINGS_MAX = 8;
    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** A registered member. */
    private record Founder(String key, String urls, long createRevision) {}

    /** The content of the service at one revision. */
    private record Found(int size, List<Founder> founders, long revision) {}

    private final DiscoverySettings settings;
    private final String base;
    private int failures;

    private Registry(DiscoverySettings settings) {
        this.settings = settings;
        this.base = PREFIX + settings.token();
    }

    /**
     * Registers a member and waits for the others.
     *
     * @param urls the member as {@code name=url} pairs
     * @return all founding members as {@code name=url} pairs, in the order of registration
     * @throws DiscoveryFailure when the token has no valid configuration, or its cluster is full
     */
    public static String join(DiscoverySettings settings, EventLoops loops, long memberId, String urls)
            throws DiscoveryFailure, InterruptedException {
        Registry registry = new Registry(settings);
        try (DiscoveryService service = DiscoveryService.open(settings, loops)) {
            String found = registry.join(service, memberId, urls);
            registry.line(LOG.atInfo(), "discovery joined cluster successfully")
                    .addKeyValue("cluster", found)
                    .log();
            return found;
        } catch (DiscoveryFailure e) {
            registry.line(LOG.atError(), "discovery failed to join cluster")
                    .addKeyValue("cluster", "")
                    .addKeyValue("error", e.getMessage())
                    .log();
            throw e;
        }
    }

    private String join(DiscoveryService service, long memberId, String urls)
            throws DiscoveryFailure, InterruptedException {
        String memberKey = members() + "/" + MemberIdentity.hex(memberId);
        check(service, memberKey);
        register(service, memberKey, urls);
        Found found = check(service, memberKey);
        List<Founder> founders = new ArrayList<>(found.founders());
        long revision = found.revision();
        while (founders.size() < found.size()) {
            line(LOG.atInfo(), "waiting for peers from discovery service")
                    .addKeyValue("clusterSize", found.size())
                    .addKeyValue("found-peers", founders.size())
                    .log();
            try {
                await(service, founders, found.size(), revision + 1);
                line(LOG.atInfo(), "found all needed peers from discovery service")
                        .addKeyValue("clusterSize", found.size())
                        .addKeyValue("found-peers", founders.size())
                        .log();
            } catch (DiscoveryFailure e) {
                // Reads the current state, which includes events that the watch has missed.
                line(LOG.atWarn(), "failed to watch the discovery service")
                        .addKeyValue("error", e.getMessage())
                        .log();
                pause("cluster status check");
                found = check(service, memberKey);
                founders = new ArrayList<>(found.founders());
                revision = found.revision();
            }
        }
        return founders.stream().limit(found.size()).map(Founder::urls).collect(Collectors.joining(","));
    }

    private String members() {
        return base + "/members";
    }

    /** Reads the content of the service; repeats until it responds. */
    private Found check(DiscoveryService service, String memberKey) throws DiscoveryFailure, InterruptedException {
        while (true) {
            RangeResponse size = read(service, base + "/_config/size", "");
            if (size != null) {
                int wanted = size(size);
                RangeResponse members = read(service, members(), prefixEnd(members()));
                if (members != null) {
                    failures = 0;
                    List<Founder> founders = new ArrayList<>();
                    members.getKvsList().forEach(pair -> add(founders, pair));
                    boolean registered = founders.stream()
                            .limit(wanted)
                            .anyMatch(founder -> founder.key().equals(memberKey));
                    if (!registered && founders.size() >= wanted) {
                        throw new DiscoveryFailure("discovery: cluster is full");
                    }
                    return new Found(wanted, founders, members.getHeader().getRevision());
                }
            }
            pause("cluster status check");
        }
    }

    private static int size(RangeResponse response) throws DiscoveryFailure {
        if (response.getKvsCount() == 0) {
            throw new DiscoveryFailure("discovery: size key not found");
        }
        long size;
        try {
            size = Long.parseLong(response.getKvs(0).getValue().toStringUtf8());
        } catch (NumberFormatException e) {
            size = 0;
        }
        if (size <= 0) {
            throw new DiscoveryFailure("discovery: size key is bad");
        }
        return (int) Math.min(Integer.MAX_VALUE, size);
    }

    /** Returns null when the service did not respond. */
    private @Nullable RangeResponse read(DiscoveryService service, String from, String to) throws InterruptedException {
        try {
            return service.get(RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(from))
                    .setRangeEnd(ByteString.copyFromUtf8(to))
                    .build());
        } catch (DiscoveryFailure e) {
            boolean size = to.isEmpty();
            line(
                            LOG.atWarn(),
                            size
                                    ? "failed to get cluster size from discovery service"
                                    : "failed to get cluster members from discovery service")
                    .addKeyValue(size ? "clusterSizeKey" : "membersKeyPrefix", from)
                    .addKeyValue("error", e.getMessage())
                    .log();
            return null;
        }
    }

    private void register(DiscoveryService service, String memberKey, String urls) throws InterruptedException {
        while (true) {
            try {
                service.put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(memberKey))
                        .setValue(ByteString.copyFromUtf8(urls))
                        .build());
                failures = 0;
                line(LOG.atInfo(), "register member itself successfully")
                        .addKeyValue("memberKey", memberKey)
                        .addKeyValue("memberInfo", urls)
                        .log();
                return;
            } catch (DiscoveryFailure e) {
                line(LOG.atWarn(), "failed to register members itself to the discovery service")
                        .addKeyValue("memberKey", memberKey)
                        .addKeyValue("error", e.getMessage())
                        .log();
                pause("register member itself");
            }
        }
    }

    private void await(DiscoveryService service, List<Founder> founders, int size, long revision)
            throws DiscoveryFailure, InterruptedException {
        service.watch(
                ByteString.copyFromUtf8(members()),
                ByteString.copyFromUtf8(prefixEnd(members())),
                revision,
                response -> {
                    response.getEventsList().stream().map(Event::getKv).forEach(pair -> add(founders, pair));
                    return founders.size() < size;
                });
    }

    /** Adds a founding member. Invalid and duplicate entries are logged and skipped. */
    private void add(List<Founder> founders, KeyValue pair) {
        String key = pair.getKey().toStringUtf8().strip();
        String urls = pair.getValue().toStringUtf8().strip();
        String refusal = urls.indexOf('=') < 0
                ? "invalid peer info returned from discovery service"
                : founders.stream().anyMatch(founder -> founder.key().equals(key))
                        ? "found duplicate peer from discovery service"
                        : null;
        line(
                        refusal == null ? LOG.atInfo() : LOG.atWarn(),
                        refusal == null ? "found peer from discovery service" : refusal)
                .addKeyValue("memberKey", key)
                .addKeyValue("memberInfo", urls)
                .log();
        if (refusal == null) {
            founders.add(new Founder(key, urls, pair.getCreateRevision()));
            // More members than needed may register at the same time. The first ones count.
            founders.sort(Comparator.comparingLong(Founder::createRevision));
        }
    }

    private void pause(String step) throws InterruptedException {
        failures = Math.min(DOUBLINGS_MAX, failures + 1);
        Duration pause = PAUSE.multipliedBy(1L << failures);
        line(LOG.atWarn(), "retry connecting to discovery service")
                .addKeyValue("reason", step)
                .addKeyValue("backoff", GoDuration.format(pause))
                .log();
        TimeUnit.NANOSECONDS.sleep(pause.toNanos());
    }

    private static String prefixEnd(String prefix) {
        int last = prefix.length() - 1;
        return prefix.substring(0, last) + (char) (prefix.charAt(last) + 1);
    }

    private LoggingEventBuilder line(LoggingEventBuilder line, String message) {
        return line.setMessage(message)
                .addKeyValue("discovery-token", settings.token())
                .addKeyValue("discovery-endpoints", String.join(",", settings.endpoints()));
    }
}
