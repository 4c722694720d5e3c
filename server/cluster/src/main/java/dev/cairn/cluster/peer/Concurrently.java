package dev.cairn.cluster.peer;

import dev.cairn.member.membership.Member;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.stream.Gatherers;

/** Asks several members or URLs at once, each on a virtual thread. The methods block. Stateless. */
final class Concurrently {
    /** A failed request is an {@link IOException} or an {@link ExecutionException}. */
    interface Request<R> {
        R at(String url) throws IOException, ExecutionException, InterruptedException;
    }

    private Concurrently() {}

    /** The results, in the order of the inputs. */
    static <T, R> List<R> map(Collection<T> inputs, Function<T, R> work) {
        return inputs.stream()
                .gather(Gatherers.mapConcurrent(Math.max(1, inputs.size()), work))
                .toList();
    }

    /** The first result of any URL of the member, so that one that is cut off does not delay the response. */
    static <R> R firstOf(Member member, Request<R> request)
            throws IOException, ExecutionException, InterruptedException {
        if (member.peerUrls().isEmpty()) {
            throw new IOException("no peer URL");
        }
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            return threads.invokeAny(member.peerUrls().stream()
                    .<Callable<R>>map(url -> () -> request.at(url))
                    .toList());
        }
    }
}
