package dev.cairn.etcdutl;

/** A command cannot be carried out. The message is written for the user. */
final class CommandException extends Exception {
    /** Exit codes of etcd's tool: general failure; unsupported output format; invalid arguments. */
    static final int FAILURE = 1;

    static final int BAD_FEATURE = 4;
    static final int BAD_ARGUMENTS = 128;

    private final int exit;

    CommandException(String message, int exit) {
        super(message);
        this.exit = exit;
    }

    /** The exit code of the process. */
    int exit() {
        return exit;
    }
}
