package dev.cairn.admin.diagnosis;

/**
 * Calls that are so costly that a few of them weigh as much as thousands of others. They are not a fault, but may
 * explain a symptom.
 */
public enum CostlyCall {
    LOGIN("login with a password", 30, FindingKind.FREQUENT_LOGINS, "Clients of %s log in again and again"),
    LARGE_READ(
            "read of 250 kB or more without a limit",
            5,
            FindingKind.LARGE_REQUESTS,
            "Clients of %s read large ranges without a limit"),
    LARGE_WRITE("write of 250 kB or more", 20, FindingKind.LARGE_REQUESTS, "Clients of %s write large values");

    /** From this size on, a request or a response is large. */
    public static final long LARGE_BYTES = 250_000;

    /** The name of the call in the reports that members exchange. */
    final String text;

    /** The number of such calls in a minute that raises a finding. */
    final long least;

    final FindingKind kind;

    /** The summary of the finding, with {@code %s} for the member. */
    final String summary;

    CostlyCall(String text, long least, FindingKind kind, String summary) {
        this.text = text;
        this.least = least;
        this.kind = kind;
        this.summary = summary;
    }
}
