package dev.cairn.proxy;

import dev.cairn.config.LogSettings;
import dev.cairn.config.Subcommand;
import dev.cairn.dns.Names;
import dev.cairn.dns.SystemNames;
import dev.cairn.dns.UnknownNameException;
import dev.cairn.gotext.HostPort;
import dev.cairn.proxy.flags.Flag;
import dev.cairn.proxy.flags.FlagValues;
import dev.cairn.proxy.flags.StartCommand;
import dev.cairn.proxy.tcp.Backends;
import dev.cairn.proxy.tcp.TcpBackend;
import dev.cairn.proxy.tcp.TcpProxy;
import dev.cairn.telemetry.logging.Logs;
import dev.cairn.telemetry.systemd.ServiceManager;
import dev.cairn.transport.eventloop.EventLoops;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code etcd gateway}: forwards TCP connections to members unchanged. Runs on the main thread. */
public final class GatewayCommand implements Subcommand {
    static final StartCommand COMMAND = new StartCommand(
            "gateway",
            "the gateway",
            List.of(
                    Flag.text("listen-addr", "127.0.0.1:23790", "listen address"),
                    Flag.text("discovery-srv", "", "DNS domain used to bootstrap initial cluster"),
                    Flag.text("discovery-srv-name", "", "service name to query when using DNS discovery"),
                    Flag.bool("insecure-discovery", "accept insecure SRV records"),
                    Flag.text(
                            "trusted-ca-file",
                            "",
                            "path to the client server TLS CA file for verifying the discovered endpoints when discovery-srv is provided."),
                    Flag.texts("endpoints", "127.0.0.1:2379", "comma separated etcd cluster endpoints"),
                    Flag.duration("retry-delay", "1m0s", "duration of delay before retrying failed endpoints")));

    private final Names names = new SystemNames();

    /** Called by the {@link java.util.ServiceLoader}. */
    public GatewayCommand() {}

    @Override
    public String name() {
        return "gateway";
    }

    @Override
    public int run(List<String> arguments) throws InterruptedException {
        StartCommand.Parsed command = COMMAND.read(arguments);
        if (command instanceof StartCommand.Parsed.Exit exit) {
            return CommandExit.print(exit);
        }
        FlagValues values = ((StartCommand.Parsed.Start) command).values();
        try {
            Logs.open(LogSettings.DEFAULT);
        } catch (IOException e) {
            return CommandExit.failed(String.valueOf(e.getMessage()));
        }
        Logger log = LoggerFactory.getLogger(GatewayCommand.class);
        log.atInfo()
                .setMessage("Running: ")
                .addKeyValue(
                        "args",
                        Stream.concat(Stream.of("etcd"), arguments.stream()).toList())
                .log();
        return start(values);
    }

    private int start(FlagValues values) throws InterruptedException {
        if (!values.text("trusted-ca-file").isEmpty()
                && (values.text("discovery-srv").isEmpty() || values.bool("insecure-discovery"))) {
            return CommandExit.failed("--trusted-ca-file would have no effect: the gateway verifies no clients, and"
                    + " only the endpoints of --discovery-srv without --insecure-discovery; remove that setting, and"
                    + " require certificates on the members\n");
        }
        List<TcpBackend> backends;
        try {
            backends = discovered(values);
        } catch (UnknownNameException e) {
            return CommandExit.failed(String.valueOf(e.getMessage()));
        }
        if (backends.isEmpty()) {
            backends = new ArrayList<>();
            for (String endpoint : values.texts("endpoints")) {
                String place = withoutScheme(endpoint);
                HostPort parsed = HostPort.parseStrictly(place);
                if (parsed == null) {
                    return CommandExit.withOutput("error parsing endpoint \"" + place + '"');
                }
                backends.add(new TcpBackend(parsed.host(), parsed.number(), 0, 0));
            }
        }
        String listen = values.text("listen-addr");
        HostPort listenAddress = HostPort.parseStrictly(listen);
        if (listenAddress == null) {
            return CommandExit.withOutput("failed to validate listen address: " + listen + "\n");
        }
        Set<InetAddress> ownAddresses;
        try {
            ownAddresses = addresses(listenAddress.host());
        } catch (UnknownNameException e) {
            return CommandExit.withOutput("failed to resolve listen host: " + listenAddress.host() + "\n");
        }
        for (TcpBackend backend : backends) {
            Set<InetAddress> at;
            try {
                at = addresses(backend.host());
            } catch (UnknownNameException e) {
                return CommandExit.withOutput("failed to resolve endpoint host: " + backend.host() + "\n");
            }
            if (backend.port() == listenAddress.number()) {
                for (InetAddress address : at) {
                    if (reaches(address, ownAddresses)) {
                        return CommandExit.withOutput("SRV or endpoint (" + backend.host() + ":" + backend.port() + "->"
                                + address.getHostAddress() + ":" + backend.port()
                                + ") should not resolve to the gateway listen addr (" + listen + ")\n");
                    }
                }
            }
        }
        if (backends.isEmpty()) {
            return CommandExit.withOutput("no endpoints found\n");
        }
        return serve(new InetSocketAddress(ownAddresses.iterator().next(), listenAddress.number()), backends, values);
    }

    /** Returns the host and port of a URL; any other text is returned unchanged. */
    static String withoutScheme(String endpoint) {
        int scheme = endpoint.indexOf("://");
        int begin = scheme + "://".length();
        return scheme <= 0 || HostPort.authorityEnd(endpoint, begin) == begin
                ? endpoint
                : HostPort.inUrl(endpoint, begin);
    }

    /** Whether a connection to the address may arrive at a listener. A wildcard stands for all of this machine's. */
    private static boolean reaches(InetAddress address, Set<InetAddress> listening) {
        if (address.isAnyLocalAddress()) {
            return listening.stream().anyMatch(own -> own.isLoopbackAddress() || own.isAnyLocalAddress());
        }
        return listening.contains(address)
                || (listening.stream().anyMatch(InetAddress::isAnyLocalAddress) && isLocal(address));
    }

    private static boolean isLocal(InetAddress address) {
        try {
            return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            // Without a list of interfaces, the gateway starts unchecked.
            return false;
        }
    }

    private int serve(InetSocketAddress address, List<TcpBackend> backends, FlagValues values)
            throws InterruptedException {
        EventLoops loops = EventLoops.open();
        TcpProxy proxy = new TcpProxy(loops, names, new Backends(backends), values.duration("retry-delay"));
        try {
            proxy.bind(address);
        } catch (IOException e) {
            return CommandExit.failed(e.getMessage() + "\n");
        }
        ServiceManager.announceReady(LoggerFactory.getLogger(GatewayCommand.class));
        proxy.awaitEnd();
        return 0;
    }

    private List<TcpBackend> discovered(FlagValues values) throws UnknownNameException {
        return SrvEndpoints.discover(names, values, values.text("trusted-ca-file")).stream()
                .map(found -> new TcpBackend(
                        found.service().target(),
                        found.service().port(),
                        found.service().priority(),
                        found.service().weight()))
                .toList();
    }

    private Set<InetAddress> addresses(String host) throws UnknownNameException {
        if (host.isEmpty()) {
            throw new UnknownNameException(host, "no such host");
        }
        return new HashSet<>(names.addresses(host));
    }
}
