package dev.cairn.it.heavy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;

/** A file of random bytes from which all programs cut the same distinct, incompressible values. Immutable. */
final class Noise {
    private static final String FILE = "noise";

    private final byte[] bytes;

    private Noise(byte[] bytes) {
        this.bytes = bytes;
    }

    static Noise create(Path directory) throws IOException {
        byte[] bytes = new byte[8 << 20];
        new Random(0).nextBytes(bytes);
        Files.write(directory.resolve(FILE), bytes);
        return new Noise(bytes);
    }

    static Noise read(Path directory) throws IOException {
        return new Noise(Files.readAllBytes(directory.resolve(FILE)));
    }

    byte[] value(int index, int size) {
        // An odd step reaches every position in the first half before it repeats one.
        int start = (int) (index * 4099L % (bytes.length / 2));
        return Arrays.copyOfRange(bytes, start, start + size);
    }
}
