package dev.cairn.raft.membership;

/**
 * A membership change that is not possible in the configuration to which it was applied. The message is that of etcd.
 */
public final class ConfigurationException extends Exception {
    private static final long serialVersionUID = 1L;

    ConfigurationException(String message) {
        super(message);
    }
}
