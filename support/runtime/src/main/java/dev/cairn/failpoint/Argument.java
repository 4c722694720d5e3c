package dev.cairn.failpoint;

/**
 * The argument of a term, in parentheses. Immutable.
 *
 * @param text as it is printed: without quotes
 */
record Argument(Kind kind, String text) {
    enum Kind {
        NONE,
        TEXT,
        NUMBER,
        FLAG
    }

    static final Argument NONE = new Argument(Kind.NONE, "");
}
