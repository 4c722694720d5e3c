package dev.cairn.cluster.discovery;

import com.google.protobuf.ByteString;
import dev.cairn.cluster.discovery.RegisteredMembers.InitialMember;
import dev.cairn.config.DiscoverySettings;
import dev.cairn.gotext.GoDuration;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.transport.eventloop.EventLoops;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * The registry of v3 discovery: the keys of a token, in etcd's format.
 * <pre>
 * /_etcd/registry/TOKEN/_config/size        the number of initial members; put by the operator
 * /_etcd/registry/TOKEN/members/MEMBER-ID   name=url,... of one member; put by that member
 * </pre>
 *
 * <p>Confined to the thread that starts the member; blocks.
 */
public final class V3Registry implements DiscoveryKeys {
    private static final Logger LOG = LoggerFactory.getLogger(V3Registry.class);
    private static final String PREFIX = "/_etcd/registry/";

    private final DiscoverySettings settings;
    private final DiscoveryService service;
    private final String sizeKey;
    private final String membersPrefix;
    private final ByteString membersEnd;
    private final String memberKey;

    private V3Registry(DiscoverySettings settings, DiscoveryService service, long memberId) {
        this.settings = settings;
        this.service = service;
        sizeKey = PREFIX + settings.token() + "/_config/size";
        membersPrefix = PREFIX + settings.token() + "/members";
        membersEnd = ByteString.copyFromUtf8(prefixEnd(membersPrefix));
        memberKey = membersPrefix + "/" + MemberIdentity.hex(memberId);
    }

    /**
     * Registers a member and waits for the others.
     *
     * @param urls the member as {@code name=url} pairs
     * @return all initial members as {@code name=url} pairs, in the order of registration
     * @throws DiscoveryFailure when the token has no valid configuration, or its cluster is full
     */
    public static String join(DiscoverySettings settings, EventLoops loops, long memberId, String urls)
            throws DiscoveryFailure, InterruptedException {
        try (DiscoveryService service = DiscoveryService.open(settings, loops)) {
            Discovery discovery = new Discovery(new V3Registry(settings, service, memberId), memberId);
            String found = discovery.awaitOthers(discovery.register(urls)).initialCluster();
            line(settings, LOG.atInfo(), "discovery joined cluster successfully")
                    .addKeyValue("cluster", found)
                    .log();
            return found;
        } catch (DiscoveryFailure e) {
            line(settings, LOG.atError(), "discovery failed to join cluster")
                    .addKeyValue("cluster", "")
                    .addKeyValue("error", e.getMessage())
                    .log();
            throw e;
        }
    }

    @Override
    public Optional<String> size() throws DiscoveryFailure, InterruptedException {
        RangeResponse response;
        try {
            response = service.get(range(sizeKey, ByteString.EMPTY));
        } catch (DiscoveryFailure e) {
            logFailure("failed to get cluster size from discovery service", "clusterSizeKey", sizeKey, e);
            return Optional.empty();
        }
        if (response.getKvsCount() == 0) {
            throw DiscoveryFailure.sizeNotFound();
        }
        return Optional.of(response.getKvs(0).getValue().toStringUtf8());
    }

    @Override
    public boolean list(RegisteredMembers initialMembers) throws InterruptedException {
        try {
            RangeResponse response = service.get(range(membersPrefix, membersEnd));
            response.getKvsList().forEach(pair -> add(initialMembers, pair));
            initialMembers.advanceTo(response.getHeader().getRevision());
            return true;
        } catch (DiscoveryFailure e) {
            logFailure("failed to get cluster members from discovery service", "membersKeyPrefix", membersPrefix, e);
            return false;
        }
    }

    @Override
    public boolean register(String urls) throws InterruptedException {
        try {
            service.put(PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(memberKey))
                    .setValue(ByteString.copyFromUtf8(urls))
                    .build());
        } catch (DiscoveryFailure e) {
            logFailure("failed to register members itself to the discovery service", "memberKey", memberKey, e);
            return false;
        }
        logMember(LOG.atInfo(), "register member itself successfully", memberKey, urls);
        return true;
    }

    @Override
    public boolean watch(RegisteredMembers initialMembers) throws InterruptedException {
        logProgress("waiting for peers from discovery service", initialMembers);
        try {
            service.watch(
                    ByteString.copyFromUtf8(membersPrefix), membersEnd, initialMembers.revision() + 1, response -> {
                        response.getEventsList().forEach(event -> add(initialMembers, event.getKv()));
                        return !initialMembers.isComplete();
                    });
        } catch (DiscoveryFailure e) {
            line(settings, LOG.atWarn(), "failed to watch the discovery service")
                    .addKeyValue("error", e.getMessage())
                    .log();
            return false;
        }
        logProgress("found all needed peers from discovery service", initialMembers);
        return true;
    }

    /** Adds an initial member. Invalid and duplicate entries are logged and skipped. */
    private void add(RegisteredMembers initialMembers, KeyValue pair) {
        String key = pair.getKey().toStringUtf8().strip();
        InitialMember initialMember =
                new InitialMember(key, pair.getValue().toStringUtf8().strip(), pair.getCreateRevision());
        if (!initialMember.hasName()) {
            logMember(LOG.atWarn(), "invalid peer info returned from discovery service", key, initialMember.urls());
        } else if (initialMembers.hasKey(key)) {
            logMember(LOG.atWarn(), "found duplicate peer from discovery service", key, initialMember.urls());
        } else {
            logMember(LOG.atInfo(), "found peer from discovery service", key, initialMember.urls());
            initialMembers.add(initialMember);
        }
    }

    private static RangeRequest range(String key, ByteString end) {
        return RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setRangeEnd(end)
                .build();
    }

    private static String prefixEnd(String prefix) {
        int last = prefix.length() - 1;
        return prefix.substring(0, last) + (char) (prefix.charAt(last) + 1);
    }

    @Override
    public void logRetry(Step step, Duration pause) {
        line(settings, LOG.atWarn(), "retry connecting to discovery service")
                .addKeyValue("reason", step == Step.REGISTER ? "register member itself" : "cluster status check")
                .addKeyValue("backoff", GoDuration.format(pause))
                .log();
    }

    private void logFailure(String message, String field, String key, DiscoveryFailure failure) {
        line(settings, LOG.atWarn(), message)
                .addKeyValue(field, key)
                .addKeyValue("error", failure.getMessage())
                .log();
    }

    private void logMember(LoggingEventBuilder level, String message, String key, String urls) {
        line(settings, level, message)
                .addKeyValue("memberKey", key)
                .addKeyValue("memberInfo", urls)
                .log();
    }

    private void logProgress(String message, RegisteredMembers initialMembers) {
        line(settings, LOG.atInfo(), message)
                .addKeyValue("clusterSize", initialMembers.size())
                .addKeyValue("found-peers", initialMembers.registered().size())
                .log();
    }

    private static LoggingEventBuilder line(DiscoverySettings settings, LoggingEventBuilder level, String message) {
        return level.setMessage(message)
                .addKeyValue("discovery-token", settings.token())
                .addKeyValue("discovery-endpoints", String.join(",", settings.endpoints()));
    }
}
