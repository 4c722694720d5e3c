package dev.cairn.v2;

/**
 * The kinds of writes that can be sent one behind the other, without the result of the previous one. {@link WriteRules}
 * refuses none of them.
 */
enum WritePipeline {
    /** Sets of an existing file. */
    SET,
    /** Updates of an existing file. They keep its creation index, so they cannot follow a set, which changes it. */
    UPDATE,
    /** New in-order keys in an existing directory. */
    IN_ORDER,
    /** The write is sent alone. */
    NONE;

    /** Whether the request is a set, an update or an in-order key, of which many can succeed in a row. */
    static boolean isCandidate(KeyRequest request) {
        return switch (request.intent()) {
            case SET, UPDATE -> true;
            case CREATE -> request.method().equals("POST");
            case DELETE, COMPARE_AND_SWAP, COMPARE_AND_DELETE, GET -> false;
        };
    }

    static WritePipeline of(KeyRequest request, LookupResult found) {
        if (request.method().equals("POST")) {
            return found.markers().size() == found.above().size() ? IN_ORDER : NONE;
        }
        Node node = found.node();
        if (node == null || node.dir() || request.dir()) {
            return NONE;
        }
        return switch (request.intent()) {
            case SET -> SET;
            case UPDATE -> UPDATE;
            case CREATE, DELETE, COMPARE_AND_SWAP, COMPARE_AND_DELETE, GET -> NONE;
        };
    }

    boolean overwrites() {
        return this == SET || this == UPDATE;
    }
}
