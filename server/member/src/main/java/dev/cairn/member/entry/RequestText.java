package dev.cairn.member.entry;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.TextFormat;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/**
 * Formats requests for the log. Shows keys and numbers, but never values, passwords or tokens: at most their size or
 * their owner. Stateless. Costly, so use it only for requests that are slow anyway.
 */
public final class RequestText {
    private static final TextFormat.Printer PRINTER = TextFormat.printer().emittingSingleLine(true);

    /** A longer line is cut: a transaction may hold megabytes of keys. */
    private static final int CHARS_MAX = 16 << 10;

    private RequestText() {}

    public static String of(InternalRaftRequest request) {
        return format(request, RequestText::entry);
    }

    /** Formats a request that holds no secrets, or a put or transaction without its values. */
    public static String of(MessageLite request) {
        if (request instanceof PutRequest put) {
            return format(put, (message, line) -> line.append(put(message)));
        }
        if (request instanceof TxnRequest txn) {
            return format(txn, RequestText::txn);
        }
        return request instanceof MessageOrBuilder message ? format(message, PRINTER::print) : "";
    }

    private interface Formatter<T> {
        void format(T message, Line line) throws IOException;
    }

    /** Throws when it is full, so that the rest of a large request is not even visited. */
    private static final class Line implements Appendable {
        private final StringBuilder text = new StringBuilder();

        @Override
        public Line append(CharSequence more, int start, int end) throws IOException {
            int room = CHARS_MAX - text.length();
            text.append(more, start, Math.min(end, start + room));
            if (end - start > room) {
                throw new IOException("the line is full");
            }
            return this;
        }

        @Override
        public Line append(CharSequence more) throws IOException {
            return append(more, 0, more.length());
        }

        @Override
        public Line append(char more) throws IOException {
            return append(String.valueOf(more));
        }
    }

    private static <T> String format(T message, Formatter<T> formatter) {
        Line line = new Line();
        try {
            formatter.format(message, line);
            return line.text.toString();
        } catch (IOException e) {
            return line.text + "...";
        }
    }

    private static void entry(InternalRaftRequest request, Line line) throws IOException {
        String header = "header:<" + of(request.getHeader()) + "> ";
        if (request.hasPut()) {
            line.append(header + "put:<" + put(request.getPut()) + ">");
        } else if (request.hasTxn()) {
            list(header + "txn", List.of(request.getTxn()), RequestText::txn, line);
        } else if (request.hasLeaseGrant()) {
            line.append(String.format(
                    Locale.ROOT,
                    "%slease_grant:<ttl:%d-second id:%016x>",
                    header,
                    request.getLeaseGrant().getTTL(),
                    request.getLeaseGrant().getID()));
        } else if (request.hasLeaseRevoke()) {
            line.append(String.format(
                    Locale.ROOT,
                    "%slease_revoke:<id:%016x>",
                    header,
                    request.getLeaseRevoke().getID()));
        } else if (request.hasAuthenticate()) {
            line.append(
                    header + "authenticate:<name:" + request.getAuthenticate().getName() + ">");
        } else if (request.hasAuthUserAdd()) {
            line.append(
                    header + "auth_user_add:<name:" + request.getAuthUserAdd().getName() + ">");
        } else if (request.hasAuthUserChangePassword()) {
            line.append(header + "auth_user_change_password:<name:"
                    + request.getAuthUserChangePassword().getName() + ">");
        } else {
            PRINTER.print(request, line);
        }
    }

    private static String put(PutRequest put) {
        return "key:" + quote(put.getKey())
                + " value_size:" + put.getValue().size()
                + (put.getLease() == 0 ? "" : " lease:" + put.getLease())
                + (put.getPrevKv() ? " prev_kv:true" : "")
                + (put.getIgnoreValue() ? " ignore_value:true" : "")
                + (put.getIgnoreLease() ? " ignore_lease:true" : "");
    }

    private static void txn(TxnRequest txn, Line line) throws IOException {
        list("compare", txn.getCompareList(), RequestText::compare, line);
        list(" success", txn.getSuccessList(), RequestText::operation, line);
        list(" failure", txn.getFailureList(), RequestText::operation, line);
    }

    private static void compare(Compare compare, Line line) throws IOException {
        if (compare.getTargetUnionCase() != Compare.TargetUnionCase.VALUE) {
            PRINTER.print(compare, line);
            return;
        }
        line.append(
                "result:" + compare.getResult() + " target:" + compare.getTarget() + " key:" + quote(compare.getKey())
                        + " value_size:" + compare.getValue().size()
                        + (compare.getRangeEnd().isEmpty() ? "" : " range_end:" + quote(compare.getRangeEnd())));
    }

    private static void operation(RequestOp operation, Line line) throws IOException {
        switch (operation.getRequestCase()) {
            case REQUEST_PUT -> line.append("request_put:<" + put(operation.getRequestPut()) + ">");
            case REQUEST_TXN -> list("request_txn", List.of(operation.getRequestTxn()), RequestText::txn, line);
            default -> PRINTER.print(operation, line);
        }
    }

    private static <T> void list(String name, List<T> parts, Formatter<T> formatter, Line line) throws IOException {
        line.append(name).append(":<");
        for (int i = 0; i < parts.size(); i++) {
            formatter.format(parts.get(i), line.append(i == 0 ? "" : " "));
        }
        line.append(">");
    }

    private static String quote(ByteString bytes) {
        return '"' + TextFormat.escapeBytes(bytes.substring(0, Math.min(bytes.size(), CHARS_MAX))) + '"';
    }
}
