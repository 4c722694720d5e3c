package dev.cairn.admin.diagnosis;

import dev.cairn.proto.cairnpb.ClientLoad;
import dev.cairn.proto.cairnpb.ClientsResponse;
import dev.cairn.proto.cairnpb.MemberOverview;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Adds up and ranks the loads of clients. Stateless. */
public final class ClientLoads {
    public static final int ROWS_MAX = 100;

    // In the weight of a client, this many bytes per second, or this many watchers, count as one request per second.
    private static final double BYTES_PER_REQUEST = 4096;
    private static final double WATCHERS_PER_REQUEST = 100;

    private ClientLoads() {}

    /** The load as one figure, in requests a second. */
    static double weight(ClientLoad load) {
        return load.getRequestsPerSecond()
                + (load.getReceivedBytesPerSecond() + load.getSentBytesPerSecond()) / BYTES_PER_REQUEST
                + load.getWatchers() / WATCHERS_PER_REQUEST;
    }

    /** @param logins one row for each login on each connection */
    static ClientsResponse ofMember(List<ClientLoad> logins, int limit) {
        List<ClientLoad> connections = sums(logins, load -> List.of(load.getAddress(), load.getUser())).stream()
                .map(load -> load.toBuilder().setConnections(1).build())
                .toList();
        long addresses =
                connections.stream().map(ClientLoad::getAddress).distinct().count();
        return ClientsResponse.newBuilder()
                .addAllConnections(heaviest(connections, limit))
                .addAllUsers(heaviest(byUser(connections), limit))
                .setTotal(total(connections).toBuilder().setConnections(addresses))
                .build();
    }

    /** The clients of all members together. */
    public static ClientsResponse ofCluster(List<MemberOverview> members) {
        List<ClientLoad> connections = new ArrayList<>();
        List<ClientLoad> users = new ArrayList<>();
        List<ClientLoad> totals = new ArrayList<>();
        ClientsResponse.Builder all = ClientsResponse.newBuilder();
        for (MemberOverview member : members) {
            ClientsResponse clients = member.getReport().getClients();
            connections.addAll(clients.getConnectionsList());
            users.addAll(clients.getUsersList());
            totals.add(clients.getTotal());
            if (!member.getReport().hasClients()) {
                all.addMissingMembers(Texts.name(member));
            }
        }
        return all.addAllConnections(heaviest(connections, ROWS_MAX))
                .addAllUsers(heaviest(byUser(users), ROWS_MAX))
                .setTotal(total(totals))
                .build();
    }

    private static List<ClientLoad> byUser(List<ClientLoad> loads) {
        return sums(loads, ClientLoad::getUser).stream()
                .map(sum -> sum.toBuilder()
                        .clearMember()
                        .clearAddress()
                        .clearUserAgent()
                        .build())
                .toList();
    }

    private static ClientLoad total(List<ClientLoad> loads) {
        return loads.stream().reduce(ClientLoad.getDefaultInstance(), ClientLoads::sum);
    }

    private static Collection<ClientLoad> sums(List<ClientLoad> loads, Function<ClientLoad, Object> group) {
        return loads.stream()
                .collect(Collectors.toMap(group, load -> load, ClientLoads::sum))
                .values();
    }

    private static List<ClientLoad> heaviest(List<ClientLoad> loads, int limit) {
        return loads.stream()
                .sorted(Comparator.comparingDouble(ClientLoads::weight)
                        .thenComparingLong(ClientLoad::getRequests)
                        .reversed())
                .limit(limit)
                .toList();
    }

    /** Adds up two loads. The result has the member, address and user of the first. */
    private static ClientLoad sum(ClientLoad first, ClientLoad second) {
        return first.toBuilder()
                .setConnections(first.getConnections() + second.getConnections())
                .setReadsPerSecond(first.getReadsPerSecond() + second.getReadsPerSecond())
                .setWritesPerSecond(first.getWritesPerSecond() + second.getWritesPerSecond())
                .setRequestsPerSecond(first.getRequestsPerSecond() + second.getRequestsPerSecond())
                .setReceivedBytesPerSecond(first.getReceivedBytesPerSecond() + second.getReceivedBytesPerSecond())
                .setSentBytesPerSecond(first.getSentBytesPerSecond() + second.getSentBytesPerSecond())
                .setWatchers(first.getWatchers() + second.getWatchers())
                .setRequests(first.getRequests() + second.getRequests())
                .setSlowRequests(first.getSlowRequests() + second.getSlowRequests())
                .setErrors(first.getErrors() + second.getErrors())
                .build();
    }
}
