package dev.cairn.bench.kubernetes;

import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.Collectors;

/** Names and identifiers from a seed. Confined to one thread. */
final class RandomText {
    private static final List<String> WORDS = List.of("""
            account admin agent alert api archive audit auth backend batch billing broker bucket cache cart catalog
            checkout client cluster config consumer cron data delivery edge email endpoint event export feature feed
            fraud frontend gateway graph grpc health host identity image import index ingest inventory invoice job
            kafka ledger level limit log media metrics mode model notify order partner payment policy pool port
            postgres price profile proxy query queue quota rate redis region report retry review risk router sample
            schema search secret session shard shipping size storage stream sync tenant timeout token topic trace
            upload url user vault web worker zone""".split("\\s"));

    private final SplittableRandom random;

    RandomText(long seed) {
        random = new SplittableRandom(seed);
    }

    int between(int least, int most) {
        return random.nextInt(least, most + 1);
    }

    String words(int count, String separator) {
        return random.ints(count, 0, WORDS.size()).mapToObj(WORDS::get).collect(Collectors.joining(separator));
    }

    String hex(int bytes) {
        byte[] value = new byte[bytes];
        random.nextBytes(value);
        return HexFormat.of().formatHex(value);
    }

    String uid() {
        return new UUID(random.nextLong(), random.nextLong()).toString();
    }

    String address() {
        return "10." + between(0, 255) + "." + between(0, 255) + "." + between(1, 254);
    }

    /** The value of a variable or of a line in a configuration. */
    String setting() {
        return switch (random.nextInt(6)) {
            case 0 -> Boolean.toString(random.nextBoolean());
            case 1 -> Integer.toString(between(1, 60_000));
            case 2 -> hex(12);
            case 3 -> "http://" + words(2, "-") + "." + words(1, "") + ".svc.cluster.local:" + between(8000, 9999);
            default -> words(2, "-");
        };
    }
}
