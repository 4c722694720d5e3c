package dev.cairn.client;

public final class Keys {
    private Keys() {}
    public static String of(byte[] key) { throw new Error(); }
    public static byte[] bytes(String key) { throw new Error(); }
    public static int compare(String left, String right) { throw new Error(); }
}
