package dev.cairn.config;

import dev.cairn.gotext.GoText;

/** The values of {@code --console}. */
public enum ConsoleMode {
    /** The default: read-only, for connections over loopback that no proxy has forwarded. */
    LOCAL,
    OFF,
    READ,
    WRITE;

    static ConsoleMode parse(String text) throws ConfigException {
        return switch (text) {
            case "" -> LOCAL;
            case "off" -> OFF;
            case "read" -> READ;
            case "write" -> WRITE;
            default -> throw new ConfigException("--console must be off, read or write, not " + GoText.quote(text));
        };
    }
}
