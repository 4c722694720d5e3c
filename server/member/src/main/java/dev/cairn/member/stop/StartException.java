package dev.cairn.member.stop;

/** The server cannot start. The message tells the operator what is wrong and how to fix it. */
public class StartException extends Exception {
    public StartException(String message) {
        super(message);
    }

    public StartException(String message, Throwable cause) {
        super(message, cause);
    }
}
