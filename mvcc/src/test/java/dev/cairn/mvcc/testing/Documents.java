package dev.cairn.mvcc.testing;

import com.google.protobuf.ByteString;
import java.util.HexFormat;
import java.util.Random;

/** Values that compress by themselves, and much better with a dictionary of their kind. Stateless. */
public final class Documents {
    private static final int LINE_BYTES = 64;

    private Documents() {}

    /** The part that every document of a kind has at the start of a line. */
    public static String line(int kind, int line) {
        byte[] bytes = new byte[30];
        new Random(1_000_003L * kind + line).nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    public static ByteString of(int kind, int bytes, Random random) {
        StringBuilder text = new StringBuilder();
        for (int line = 0; line <= bytes / LINE_BYTES; line++) {
            text.append(line(kind, line)).append(100 + random.nextInt(900)).append('\n');
        }
        return ByteString.copyFromUtf8(text.substring(0, bytes));
    }
}
