package dev.cairn.proxy;

import dev.cairn.proxy.flags.StartCommand;

/** Prints the final output of a command that does not start, and returns its exit status. Stateless. */
final class CommandExit {
    private static final int FAILURE = 1;

    private CommandExit() {}

    /** Ends with the output and status that parsing the command line produced. */
    static int print(StartCommand.Parsed.Exit exit) {
        System.out.print(exit.stdout());
        System.out.flush();
        System.err.print(exit.stderr());
        System.err.flush();
        return exit.status();
    }

    /** Ends with a message on standard output, where etcd prints some of its errors. */
    static int withOutput(String reason) {
        System.out.print(reason);
        System.out.flush();
        return FAILURE;
    }

    /** Ends with a message on standard error. */
    static int failed(String reason) {
        System.err.print(reason);
        System.err.flush();
        return FAILURE;
    }
}
