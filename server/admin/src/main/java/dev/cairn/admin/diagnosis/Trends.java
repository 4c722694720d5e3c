package dev.cairn.admin.diagnosis;

import dev.cairn.proto.cairnpb.Resource;
import dev.cairn.proto.cairnpb.Tally;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;

/** The use of each {@link Bound} in the last ten minutes. One thread samples each bound; any thread reports. */
public final class Trends {
    public static final Duration INTERVAL = Duration.ofSeconds(10);

    private static final int STEPS = Windows.LONG_SECONDS / (int) INTERVAL.toSeconds();

    private record Sample(long used, long limit) {}

    private final Map<Bound, Lookback<Sample>> samples = new ConcurrentSkipListMap<>();

    /**
     * Call every {@link #INTERVAL}.
     *
     * @param limit 0 if there is none
     */
    public void add(Bound bound, long used, long limit) {
        Sample sample = new Sample(used, limit);
        Lookback<Sample> earlier = samples.putIfAbsent(bound, new Lookback<>(STEPS, sample));
        if (earlier != null) {
            earlier.add(sample);
        }
    }

    List<Resource> report(Function<Bound, List<Tally>> holders) {
        List<Resource> resources = new ArrayList<>();
        samples.forEach((bound, past) -> {
            Resource.Builder resource = Resource.newBuilder().setName(bound.name());
            past.all().forEach(sample -> resource.addUsed(sample.used()).setLimit(sample.limit()));
            resources.add(resource.addAllHolders(holders.apply(bound)).build());
        });
        return resources;
    }
}
