package dev.cairn.storage.directory;

import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.dns.Names;
import dev.cairn.dns.UnknownNameException;
import dev.cairn.gotext.GoDuration;
import dev.cairn.gotext.GoText;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLogger;

/**
 * Compares lists of peer URLs by the addresses they lead to, so that host names match their IP addresses. Resolves host
 * names only if the texts differ, and repeats failed lookups until a common deadline, which starts with the creation of
 * the object.
 *
 * <p>Confined to the thread that starts the member; blocks.
 */
public final class PeerUrlComparison {
    private static final Logger LOG = LoggerFactory.getLogger(PeerUrlComparison.class);

    public static final Duration LIMIT = Duration.ofSeconds(30);
    public static final Duration RETRY = Duration.ofSeconds(1);

    private final Logger log;
    private final Names names;
    private final Duration retry;
    private final long deadlineNanos;

    public PeerUrlComparison(Names names) {
        this(names, LIMIT, RETRY);
    }

    /** @param limit the time for all lookups together, starting now */
    public PeerUrlComparison(Names names, Duration limit, Duration retry) {
        this(names, limit, retry, LOG);
    }

    /** For a command, whose error already has the result of the lookups. */
    static PeerUrlComparison withoutLog(Names names) {
        return new PeerUrlComparison(names, LIMIT, RETRY, NOPLogger.NOP_LOGGER);
    }

    private PeerUrlComparison(Names names, Duration limit, Duration retry, Logger log) {
        this.log = log;
        this.names = names;
        this.retry = retry;
        this.deadlineNanos = System.nanoTime() + limit.toNanos();
    }

    /** Returns the difference in etcd's words; empty when the lists lead to the same addresses, in any order. */
    public Optional<String> difference(List<String> some, List<String> others) throws InterruptedException {
        if (some.size() != others.size()) {
            return Optional.of("len(" + quoted(some) + ") != len(" + quoted(others) + ")");
        }
        try {
            List<EtcdUrl> a = parse(some);
            List<EtcdUrl> b = parse(others);
            if (firstDifference(a, b) < 0) {
                return Optional.empty();
            }
            a = resolve(a);
            b = resolve(b);
            int at = firstDifference(a, b);
            return at < 0
                    ? Optional.empty()
                    : Optional.of("resolved urls: \"" + a.get(at).text() + "\" != \""
                            + b.get(at).text() + "\"");
        } catch (Incomparable e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private static List<EtcdUrl> parse(List<String> texts) throws Incomparable {
        List<EtcdUrl> urls = new ArrayList<>();
        for (String text : texts) {
            try {
                urls.add(EtcdUrl.parse(text));
            } catch (ConfigException e) {
                throw new Incomparable("failed to parse string to URL: \"" + text + "\"");
            }
        }
        urls.sort(null);
        return urls;
    }

    private static int firstDifference(List<EtcdUrl> some, List<EtcdUrl> others) {
        for (int i = 0; i < some.size(); i++) {
            if (!place(some.get(i)).equals(place(others.get(i)))) {
                return i;
            }
        }
        return -1;
    }

    /** The URL with its IP address, if it has one, in normal form. */
    private static String place(EtcdUrl url) {
        String host = url.host();
        if (!url.unixSocket() && Names.isAddress(host)) {
            try {
                // An address literal, so there is no lookup.
                host = InetAddress.getByName(host).getHostAddress();
            } catch (java.net.UnknownHostException e) {
                // Not an address.
            }
        }
        return url.scheme() + " " + host + " " + url.port();
    }

    private List<EtcdUrl> resolve(List<EtcdUrl> urls) throws Incomparable, InterruptedException {
        List<EtcdUrl> resolved = new ArrayList<>();
        for (EtcdUrl url : urls) {
            boolean stays = url.unixSocket() || url.host().equals("localhost");
            resolved.add(stays ? url : resolve(url));
        }
        resolved.sort(null);
        return resolved;
    }

    private EtcdUrl resolve(EtcdUrl url) throws Incomparable, InterruptedException {
        String host = url.text().substring(url.text().indexOf("//") + 2);
        while (true) {
            try {
                String address = names.address(url.host()).getHostAddress();
                String place = GoText.joinHostPort(address, url.port());
                log.atInfo()
                        .setMessage("resolved URL Host")
                        .addKeyValue("url", url.text())
                        .addKeyValue("host", host)
                        .addKeyValue("resolved-addr", place)
                        .log();
                return new EtcdUrl(url.scheme(), address, url.port(), url.scheme() + "://" + place);
            } catch (UnknownNameException e) {
                missed("failed to resolve URL Host", url, host, e);
                long left = deadlineNanos - System.nanoTime();
                if (left <= retry.toNanos()) {
                    TimeUnit.NANOSECONDS.sleep(left);
                    missed("failed to resolve URL Host; returning", url, host, e);
                    throw new Incomparable("failed to resolve \"" + url.text() + "\" (" + e.getMessage() + ")");
                }
                TimeUnit.NANOSECONDS.sleep(retry.toNanos());
            }
        }
    }

    private void missed(String message, EtcdUrl url, String host, UnknownNameException failure) {
        log.atWarn()
                .setMessage(message)
                .addKeyValue("url", url.text())
                .addKeyValue("host", host)
                .addKeyValue("retry-interval", GoDuration.format(retry))
                .addKeyValue("error", failure.getMessage())
                .log();
    }

    private static String quoted(List<String> texts) {
        return texts.stream().map(text -> "\"" + text + "\"").collect(Collectors.joining(" ", "[", "]"));
    }

    /** A text is not a URL, or a host name could not be resolved in time. */
    private static final class Incomparable extends Exception {
        Incomparable(String message) {
            super(message);
        }
    }
}
