package dev.cairn.telemetry.logging;

/** Formats sizes in decimal units like etcd's log: {@code 999 B}, {@code 1.0 kB}, {@code 25 MB}. Stateless. */
public final class HumanBytes {
    private static final String[] UNITS = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};

    private HumanBytes() {}

    /** @param bytes not negative */
    public static String text(long bytes) {
        if (bytes < 10) {
            return bytes + " B";
        }
        double value = bytes;
        int unit = 0;
        while (value >= 1000 && unit < UNITS.length - 1) {
            value /= 1000;
            unit++;
        }
        // Uses integers: formatting a decimal number loads BigDecimal, which adds about 16 ms to each start on newer
        // JVMs.
        long tenths = (long) Math.floor(value * 10 + 0.5);
        // Go rounds halves to the even neighbour.
        String digits = tenths < 100 ? tenths / 10 + "." + tenths % 10 : Long.toString((long) Math.rint(tenths / 10.0));
        return digits + " " + UNITS[unit];
    }
}
