package dev.cairn.it.process;

/** Sets the fail points of running servers over HTTP. Thread-safe. */
public final class FailPointControl {
    private FailPointControl() {}

    /** Sends a request to the fail point port of a server; returns the code and the text of the response. */
    public static String call(ServerProcess server, String method, String path, String body) {
        return Http.request(server, method, server.controlUrl() + "/" + path, body);
    }

    /** Sets a fail point. The request must be answered, regardless of what the fail point does. */
    public static void set(ServerProcess server, String name, String terms) {
        String answer = call(server, "PUT", name, terms);
        if (!answer.equals("204")) {
            throw new AssertionError("PUT /" + name + " " + terms + ": " + answer);
        }
    }

    public static void switchOff(ServerProcess server, String name) {
        String answer = call(server, "DELETE", name, "");
        if (!answer.equals("204")) {
            throw new AssertionError("DELETE /" + name + ": " + answer);
        }
    }
}
