package dev.cairn.remote;

import dev.cairn.clientcore.port.CallStream;
import dev.cairn.clientcore.port.Headers;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.Metadata;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Spreads the watches of one link over few streams, because proxies allow only about 100 on a connection. The first
 * watches get a stream each, and with it their own flow control. Further watches join the stream that has the fewest
 * watches. {@link #start} is for any thread; the state is confined to {@code etcd-io}.
 */
final class WatchStreams {
    /** A watch gets a stream beyond this number only if no stream has its token, which is a property of the stream. */
    private static final int STREAMS = 32;

    private final MemberConnection link;
    private final Network network;
    private final List<RemoteWatchStream> streams = new ArrayList<>();

    WatchStreams(MemberConnection link, Network network) {
        this.link = link;
        this.network = network;
    }

    /** The caller sees the watch as a stream of its own, on which it may request progress. */
    CallStream<WatchRequest> start(
            Metadata headers, WatchRequest creation, CallStream.Listener<WatchResponse> listener) {
        RemoteWatcher watcher = new RemoteWatcher(network, creation, listener);
        network.execute(() ->
                streamFor(headers, creation.getCreateRequest().getFragment()).add(watcher));
        return watcher;
    }

    private RemoteWatchStream streamFor(Metadata headers, boolean fragments) {
        streams.removeIf(stream -> stream.size() == 0);
        String token = Headers.tokenOf(headers);
        Optional<RemoteWatchStream> shared = streams.size() < STREAMS
                ? Optional.empty()
                : streams.stream()
                        .filter(stream -> stream.suits(token, fragments))
                        .min(Comparator.comparingInt(RemoteWatchStream::size));
        return shared.orElseGet(() -> {
            RemoteWatchStream added = new RemoteWatchStream(link, network, headers, fragments);
            streams.add(added);
            return added;
        });
    }
}
