package dev.cairn.transport.gateway;

/** Text that is not valid JSON, or does not match the expected message. The exception's message is for the client. */
final class JsonFormatException extends Exception {
    private static final long serialVersionUID = 1L;

    JsonFormatException(String message) {
        // No stack trace: clients can cause this error at any rate, and the position in this code does not matter.
        super(message, null, false, false);
    }
}
