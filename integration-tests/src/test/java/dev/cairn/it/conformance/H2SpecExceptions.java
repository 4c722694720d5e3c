package dev.cairn.it.conformance;

import java.util.Map;

/**
 * The cases of h2spec that do not pass, by the names of {@link H2Spec#await}, each with its reason. They
 * concern requests that a gRPC server rejects immediately; the same cases pass when the requests are
 * calls.
 */
final class H2SpecExceptions {
    private static final String REFUSED =
            "GET is answered with 405 and the end of the stream, before the case comes to what it is about";

    private static final String NO_DATA = "is about the data of an answer, and a refusal has none: h2spec skips it";

    private static final String NO_LENGTH =
            "a request that is not of gRPC's content type is answered with 415 at once, and its data, of whatever length, is not waited for";

    /** The port serves no pages over HTTP/2 without TLS. */
    static final Map<String, String> WITHOUT_TLS = Map.of(
            "generic/2, Sends a WINDOW_UPDATE frame on half-closed (remote) stream",
            REFUSED,
            "generic/2, Sends a PRIORITY frame on half-closed (remote) stream",
            REFUSED,
            "http2/5.1.2, Sends HEADERS frames that causes their advertised concurrent stream limit to be exceeded",
            REFUSED,
            "http2/6.5.3, Sends multiple values of SETTINGS_INITIAL_WINDOW_SIZE",
            NO_DATA,
            "http2/6.9.1, Sends SETTINGS frame to set the initial window size to 1 and sends HEADERS frame",
            NO_DATA,
            "http2/6.9.1, Sends multiple WINDOW_UPDATE frames increasing the flow control window to above 2^31-1"
                    + " on a stream",
            REFUSED,
            "http2/6.9.2, Changes SETTINGS_INITIAL_WINDOW_SIZE after sending HEADERS frame",
            NO_DATA,
            "http2/6.9.2, Sends a SETTINGS frame for window size to be negative",
            NO_DATA,
            "http2/8.1.2.6, Sends a HEADERS frame with the \"content-length\" header field which does not equal the"
                    + " DATA frame payload length",
            NO_LENGTH,
            "http2/8.1.2.6, Sends a HEADERS frame with the \"content-length\" header field which does not equal the"
                    + " sum of the multiple DATA frames payload length",
            NO_LENGTH);

    private H2SpecExceptions() {}
}
