package dev.cairn.config;

/**
 * A setting that cannot be used. The message is shown to the operator. Where etcd refuses the same setting, the message
 * has etcd's words, which scripts may match, and the hint says what would be accepted.
 */
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1L;

    private final String reason;
    private final String hint;

    public ConfigException(String reason) {
        this(reason, "");
    }

    public ConfigException(String reason, String hint) {
        super(reason);
        this.reason = reason;
        this.hint = hint;
    }

    @Override
    public String getMessage() {
        return reason;
    }

    /** What would be accepted, or what was probably meant; empty if the message says all. */
    public String hint() {
        return hint;
    }

    /** The same error, with the place of the setting before its message. */
    public ConfigException at(String place) {
        return new ConfigException(place + ": " + reason, hint);
    }

    /** The message and the hint for a terminal, each on its own line, without a final line end. */
    public String lines() {
        return hint.isEmpty() ? reason : reason + "\nHint: " + hint;
    }
}
