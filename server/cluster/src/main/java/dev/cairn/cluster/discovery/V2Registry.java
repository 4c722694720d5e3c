package dev.cairn.cluster.discovery;

import dev.cairn.config.ConfigException;
import dev.cairn.config.DiscoveryUrl;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.InitialCluster;
import dev.cairn.gotext.GoDuration;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.membership.MemberIdentity;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * v2 discovery: finds the founding members through the keys of a directory of the v2 API, in the format of etcd up to
 * 3.4:
 * <pre>
 * DIRECTORY/_config/size   the number of founding members; put by the operator
 * DIRECTORY/MEMBER-ID      name=url,... of one member; created by that member
 * </pre>
 *
 * <p>A founding member creates its key and waits until the configured number has registered. The first ones count;
 * later members are refused. If the service does not respond, the request is repeated without limit, after a pause that
 * doubles up to 256 s, because the service may be started after the members.
 *
 * <p>Confined to the thread that starts the member; blocks.
 */
public final class V2Registry {
    private static final Logger LOG = LoggerFactory.getLogger(V2Registry.class);
    private static final String CONFIG = "/_config";
    private static final int KEY_NOT_FOUND = 100;
    private static final int KEY_EXISTS = 105;
    private static final int DOUBLINGS_MAX = 8;
    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** Why discovery has failed, for the cases in which the operator gets specific advice. */
    public enum Reason {
        /** This member has registered before and has lost its data since. */
        DUPLICATE_ID("discovery: found duplicate id"),
        DUPLICATE_NAME("discovery: found duplicate name"),
        FULL("discovery: cluster is full"),
        /** Any other reason, described by the message. */
        OTHER("");

        private final String message;

        Reason(String message) {
            this.message = message;
        }
    }

    /** Discovery has ended without a cluster. */
    public static final class Failed extends Exception {
        private final Reason reason;

        Failed(Reason reason) {
            super(reason.message);
            this.reason = reason;
        }

        Failed(DiscoveryFailure cause) {
            super(cause.getMessage(), cause);
            this.reason = Reason.OTHER;
        }

        Failed(String message) {
            super(message);
            this.reason = Reason.OTHER;
        }

        public Reason reason() {
            return reason;
        }
    }

    /** The content of the service at one index. */
    private record Found(long size, List<V2Keys.Node> founders, long index) {}

    private final V2Keys keys;
    private final String memberKey;
    private int failures;

    private V2Registry(V2Keys keys, String memberKey) {
        this.keys = keys;
        this.memberKey = memberKey;
    }

    /**
     * Registers a member and waits for the others.
     *
     * @param urls the member as {@code name=url} pairs
     * @return all founding members as {@code name=url} pairs, in the order of registration
     * @throws Failed when the directory has no valid configuration, or its cluster is full
     */
    public static String join(DiscoveryUrl settings, long memberId, String urls) throws Failed, InterruptedException {
        try {
            V2Keys keys = V2Keys.at(settings.url(), settings.proxy());
            if (!settings.proxy().isEmpty()) {
                LOG.atInfo()
                        .setMessage("running proxy with discovery")
                        .addKeyValue("proxy-url", settings.proxy())
                        .log();
            }
            return new V2Registry(keys, "/" + MemberIdentity.hex(memberId)).join(urls);
        } catch (DiscoveryFailure e) {
            throw new Failed(e);
        }
    }

    private String join(String urls) throws Failed, DiscoveryFailure, InterruptedException {
        // Checked first, so that the member does not register with a full cluster.
        check();
        register(urls);
        Found found = check();
        List<V2Keys.Node> founders = await(found);
        String text = founders.stream().map(V2Keys.Node::value).collect(Collectors.joining(","));
        Map<String, List<EtcdUrl>> named;
        try {
            named = InitialCluster.parse(text);
        } catch (ConfigException e) {
            throw new DiscoveryFailure("discovery: invalid URL", e);
        }
        if (named.size() != founders.size()) {
            throw new Failed(Reason.DUPLICATE_NAME);
        }
        return text;
    }

    /** Reads the content of the service; repeats until it responds. */
    private Found check() throws Failed, DiscoveryFailure, InterruptedException {
        while (true) {
            V2Keys.Response configured = read(CONFIG + "/size");
            long size = configured == null ? 0 : size(configured);
            V2Keys.Response members = configured == null ? null : read("");
            if (members != null) {
                failures = 0;
                Found found = new Found(size, founders(members), members.index());
                if (!holdsOwn(found) && found.founders().size() >= found.size()) {
                    throw new Failed(Reason.FULL);
                }
                return found;
            }
            pause("cluster status check");
        }
    }

    private boolean holdsOwn(Found found) {
        return found.founders().stream().limit(found.size()).anyMatch(this::isOwn);
    }

    private boolean isOwn(V2Keys.Node founder) {
        return founder.key().endsWith(memberKey);
    }

    private static long size(V2Keys.Response answer) throws Failed {
        V2Keys.Node node = answer.node();
        if (node == null) {
            throw new Failed(
                    answer.error() == KEY_NOT_FOUND
                            ? "discovery: size key not found"
                            : answer.error() + ": " + answer.message());
        }
        try {
            long size = Long.parseLong(node.value());
            if (size > 0) {
                return size;
            }
        } catch (NumberFormatException e) {
            LOG.atDebug().setMessage("invalid cluster size").setCause(e).log();
        }
        throw new Failed("discovery: size key is bad");
    }

    private static List<V2Keys.Node> founders(V2Keys.Response members) throws Failed {
        if (members.node() == null) {
            throw new Failed(members.error() + ": " + members.message());
        }
        return members.children().stream()
                .filter(node -> !node.key().endsWith(CONFIG))
                .sorted(Comparator.comparingLong(V2Keys.Node::createdIndex))
                .toList();
    }

    /** Returns null when the service did not respond. */
    private V2Keys.@Nullable Response read(String name) throws DiscoveryFailure {
        try {
            return keys.get(name);
        } catch (IOException e) {
            line(LOG.atWarn(), "failed to get from discovery server")
                    .addKeyValue("path", keys.directory() + name)
                    .addKeyValue("error", GoErrors.text(e))
                    .log();
            return null;
        }
    }

    private void register(String urls) throws Failed, DiscoveryFailure, InterruptedException {
        boolean unknown = false;
        while (true) {
            try {
                V2Keys.Response created = keys.create(memberKey, urls);
                if (created.error() == 0) {
                    return;
                }
                if (created.error() != KEY_EXISTS) {
                    throw new Failed(created.error() + ": " + created.message());
                }
                // An earlier attempt whose response was lost may have created the key.
                if (unknown && isRegistered(urls)) {
                    return;
                }
                throw new Failed(Reason.DUPLICATE_ID);
            } catch (IOException e) {
                unknown = true;
                line(LOG.atWarn(), "failed to register with the discovery service")
                        .addKeyValue("error", GoErrors.text(e))
                        .log();
                pause("register member itself");
            }
        }
    }

    private boolean isRegistered(String urls) throws IOException, DiscoveryFailure {
        V2Keys.Node node = keys.get(memberKey).node();
        return node != null && node.value().equals(urls);
    }

    /** Waits until enough founding members have registered. */
    private List<V2Keys.Node> await(Found first) throws Failed, DiscoveryFailure, InterruptedException {
        Found found = first;
        List<V2Keys.Node> founders = new ArrayList<>(found.founders());
        founders.forEach(this::logFounder);
        long index = found.index() + 1;
        while (founders.size() < found.size()) {
            line(LOG.atInfo(), "found peers from discovery server; waiting for more")
                    .addKeyValue("found-peers", founders.size())
                    .addKeyValue("needed-peers", found.size() - founders.size())
                    .log();
            V2Keys.Response change = next(index);
            V2Keys.Node node = change == null ? null : change.node();
            if (node == null || change == null) {
                pause("waiting for other nodes");
                found = check();
                founders = new ArrayList<>(found.founders());
                index = found.index() + 1;
                continue;
            }
            index = Math.max(index, node.modifiedIndex()) + 1;
            if (add(founders, node)) {
                logFounder(node);
            }
        }
        if (!holdsOwn(new Found(found.size(), founders, index))) {
            throw new Failed(Reason.FULL);
        }
        line(LOG.atInfo(), "found all needed peers from discovery server")
                .addKeyValue("found-peers", founders.size())
                .log();
        return founders.stream().limit(found.size()).toList();
    }

    /** Returns null when the service did not respond, or no longer has the changes after the index. */
    private V2Keys.@Nullable Response next(long index) throws DiscoveryFailure {
        try {
            return keys.await("", true, index);
        } catch (IOException e) {
            line(LOG.atWarn(), "failed to watch the discovery service")
                    .addKeyValue("error", GoErrors.text(e))
                    .log();
            return null;
        }
    }

    /** Skips entries that are not founding members or are already known. */
    private static boolean add(List<V2Keys.Node> founders, V2Keys.Node node) {
        boolean none = node.key().contains(CONFIG)
                || node.value().indexOf('=') < 0
                || founders.stream().anyMatch(known -> known.key().equals(node.key()));
        if (!none) {
            founders.add(node);
            founders.sort(Comparator.comparingLong(V2Keys.Node::createdIndex));
        }
        return !none;
    }

    private void logFounder(V2Keys.Node founder) {
        String id = founder.key().substring(founder.key().lastIndexOf('/') + 1);
        boolean self = isOwn(founder);
        line(LOG.atInfo(), self ? "found self from discovery server" : "found peer from discovery server")
                .addKeyValue(self ? "self" : "peer", id)
                .log();
    }

    private void pause(String step) throws InterruptedException {
        failures = Math.min(DOUBLINGS_MAX, failures + 1);
        Duration pause = PAUSE.multipliedBy(1L << failures);
        line(LOG.atInfo(), "retry connecting to discovery service")
                .addKeyValue("reason", step)
                .addKeyValue("backoff", GoDuration.format(pause))
                .log();
        TimeUnit.NANOSECONDS.sleep(pause.toNanos());
    }

    private LoggingEventBuilder line(LoggingEventBuilder line, String message) {
        return line.setMessage(message).addKeyValue("discovery-url", keys.service());
    }
}
