package dev.cairn.client;

public final class KeyRange {
    private KeyRange() {}
    public static KeyRange key(String key) { throw new Error(); }
    public static KeyRange prefix(String prefix) { throw new Error(); }
    public static KeyRange between(String start, String end) { throw new Error(); }
    public static KeyRange of(byte[] start, byte[] end) { throw new Error(); }
    public byte[] start() { throw new Error(); }
    public byte[] end() { throw new Error(); }
    public boolean equals(Object other) { throw new Error(); }
    public int hashCode() { throw new Error(); }
    public String toString() { throw new Error(); }
}
