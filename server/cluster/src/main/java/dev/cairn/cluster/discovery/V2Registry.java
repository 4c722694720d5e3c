package dev.cairn.cluster.discovery;

import dev.cairn.cluster.discovery.DiscoveryFailure.Reason;
import dev.cairn.cluster.discovery.RegisteredMembers.InitialMember;
import dev.cairn.config.ConfigException;
import dev.cairn.config.DiscoveryUrl;
import dev.cairn.config.InitialCluster;
import dev.cairn.gotext.GoDuration;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.membership.MemberIdentity;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * The registry of v2 discovery: a directory of the v2 API, in the format of etcd up to 3.4.
 * <pre>
 * DIRECTORY/_config/size   the number of initial members; put by the operator
 * DIRECTORY/MEMBER-ID      name=url,... of one member; created by that member
 * </pre>
 *
 * <p>Confined to the thread that starts the member; blocks.
 */
public final class V2Registry implements DiscoveryKeys {
    private static final Logger LOG = LoggerFactory.getLogger(V2Registry.class);
    private static final String CONFIG = "/_config";
    private static final int KEY_NOT_FOUND = 100;
    private static final int KEY_EXISTS = 105;

    private final V2Keys keys;
    private final long memberId;

    /** Whether an attempt to register has got no response, so that it may have created the key. */
    private boolean mayBeRegistered;

    private V2Registry(V2Keys keys, long memberId) {
        this.keys = keys;
        this.memberId = memberId;
    }

    /**
     * Registers a member and waits for the others.
     *
     * @param urls the member as {@code name=url} pairs
     * @return all initial members as {@code name=url} pairs, in the order of registration
     * @throws DiscoveryFailure when the directory has no valid configuration, or its cluster is full
     */
    public static String join(DiscoveryUrl settings, long memberId, String urls)
            throws DiscoveryFailure, InterruptedException {
        V2Registry registry = new V2Registry(V2Keys.at(settings.url(), settings.proxy()), memberId);
        if (!settings.proxy().isEmpty()) {
            LOG.atInfo()
                    .setMessage("running proxy with discovery")
                    .addKeyValue("proxy-url", settings.proxy().replaceFirst("[^/]*@", ""))
                    .log();
        }
        Discovery discovery = new Discovery(registry, memberId);
        RegisteredMembers known = discovery.register(urls);
        known.registered().forEach(registry::logInitialMember);
        RegisteredMembers initialMembers = discovery.awaitOthers(known);
        // The reads of v2 are not linearizable, so the last one may have lacked this member.
        initialMembers.requireRoomFor(memberId);
        registry.line(LOG.atInfo(), "found all needed peers from discovery server")
                .addKeyValue("found-peers", initialMembers.registered().size())
                .log();
        requireUniqueNames(initialMembers);
        return initialMembers.initialCluster();
    }

    private static void requireUniqueNames(RegisteredMembers initialMembers) throws DiscoveryFailure {
        try {
            if (InitialCluster.parse(initialMembers.initialCluster()).size() != initialMembers.size()) {
                throw new DiscoveryFailure(Reason.DUPLICATE_NAME);
            }
        } catch (ConfigException e) {
            throw new DiscoveryFailure("discovery: invalid URL", e);
        }
    }

    @Override
    public Optional<String> size() throws DiscoveryFailure {
        V2Keys.Response response = get(CONFIG + "/size");
        if (response == null) {
            return Optional.empty();
        }
        V2Keys.Node node = response.node();
        if (node == null) {
            throw response.error() == KEY_NOT_FOUND ? DiscoveryFailure.sizeNotFound() : refusal(response);
        }
        return Optional.of(node.value());
    }

    @Override
    public boolean list(RegisteredMembers initialMembers) throws DiscoveryFailure {
        V2Keys.Response response = get("");
        if (response == null) {
            return false;
        }
        if (response.node() == null) {
            throw refusal(response);
        }
        response.children().stream()
                .filter(node -> !node.key().endsWith(CONFIG))
                .forEach(node -> initialMembers.add(initialMember(node)));
        initialMembers.advanceTo(response.index());
        return true;
    }

    /** Returns null if the service has not responded. */
    private V2Keys.@Nullable Response get(String name) throws DiscoveryFailure {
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

    @Override
    public boolean register(String urls) throws DiscoveryFailure {
        String key = "/" + MemberIdentity.hex(memberId);
        try {
            V2Keys.Response created = keys.create(key, urls);
            if (created.error() == KEY_EXISTS) {
                V2Keys.Node existing = mayBeRegistered ? keys.get(key).node() : null;
                if (existing == null || !existing.value().equals(urls)) {
                    throw new DiscoveryFailure(Reason.DUPLICATE_ID);
                }
            } else if (created.error() != 0) {
                throw refusal(created);
            }
            return true;
        } catch (IOException e) {
            mayBeRegistered = true;
            logFailure("failed to register with the discovery service", e);
            return false;
        }
    }

    @Override
    public boolean watch(RegisteredMembers initialMembers) throws DiscoveryFailure {
        while (!initialMembers.isComplete()) {
            int found = initialMembers.registered().size();
            line(LOG.atInfo(), "found peers from discovery server; waiting for more")
                    .addKeyValue("found-peers", found)
                    .addKeyValue("needed-peers", initialMembers.size() - found)
                    .log();
            V2Keys.Node node = changeAt(initialMembers.revision() + 1);
            if (node == null) {
                return false;
            }
            initialMembers.advanceTo(Math.max(initialMembers.revision() + 1, node.modifiedIndex()));
            InitialMember initialMember = initialMember(node);
            if (!node.key().contains(CONFIG) && initialMember.hasName() && !initialMembers.hasKey(node.key())) {
                initialMembers.add(initialMember);
                logInitialMember(initialMember);
            }
        }
        return true;
    }

    /** Returns null if the service has not responded, or no longer has the changes from this index on. */
    private V2Keys.@Nullable Node changeAt(long index) throws DiscoveryFailure {
        try {
            return keys.await("", true, index).node();
        } catch (IOException e) {
            logFailure("failed to watch the discovery service", e);
            return null;
        }
    }

    private static InitialMember initialMember(V2Keys.Node node) {
        return new InitialMember(node.key(), node.value(), node.createdIndex());
    }

    private static DiscoveryFailure refusal(V2Keys.Response response) {
        return new DiscoveryFailure(response.error() + ": " + response.message());
    }

    @Override
    public void logRetry(Step step, Duration pause) {
        String reason = switch (step) {
            case READ -> "cluster status check";
            case REGISTER -> "register member itself";
            case WATCH -> "waiting for other nodes";
        };
        line(LOG.atInfo(), "retry connecting to discovery service")
                .addKeyValue("reason", reason)
                .addKeyValue("backoff", GoDuration.format(pause))
                .log();
    }

    private void logInitialMember(InitialMember initialMember) {
        String id = initialMember.key().substring(initialMember.key().lastIndexOf('/') + 1);
        boolean self = initialMember.hasId(memberId);
        line(LOG.atInfo(), self ? "found self from discovery server" : "found peer from discovery server")
                .addKeyValue(self ? "self" : "peer", id)
                .log();
    }

    private void logFailure(String message, IOException failure) {
        line(LOG.atWarn(), message).addKeyValue("error", GoErrors.text(failure)).log();
    }

    private LoggingEventBuilder line(LoggingEventBuilder level, String message) {
        return level.setMessage(message).addKeyValue("discovery-url", keys.service());
    }
}
