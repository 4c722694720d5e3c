package dev.cairn.etcdutl;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.cairn.json.JsonWriter;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** The fields of one record, rendered as a text line or as JSON. Confined to one thread. */
final class Fields {
    /** At most this many bytes of a value are shown in a text line. JSON has the whole value. */
    private static final int SHOWN_BYTES = 200;

    private final List<String> line = new ArrayList<>();
    private final JsonWriter json = new JsonWriter().beginObject();

    Fields number(String name, long value) {
        line.add(name + ":" + value);
        json.field(name, value);
        return this;
    }

    Fields text(String name, String value) {
        line.add(name + ":" + value);
        json.field(name, value);
        return this;
    }

    Fields flag(String name) {
        line.add(name);
        json.field(name, true);
        return this;
    }

    /** Escaped in a text line, base64 in JSON, as in etcd's tools. */
    Fields bytes(String name, ByteString value) {
        boolean whole = value.size() <= SHOWN_BYTES;
        ByteString start = whole ? value : value.substring(0, SHOWN_BYTES);
        line.add(name + ":\"" + TextFormat.escapeBytes(start) + "\""
                + (whole ? "" : "... (" + value.size() + " bytes)"));
        json.field(name, Base64.getEncoder().encodeToString(value.toByteArray()));
        return this;
    }

    String render(Output output) {
        return output == Output.JSON ? json + "}" : String.join(" ", line);
    }

    /** Returns the format if dumps support it. */
    static Output checked(Output output) throws CommandException {
        if (output != Output.SIMPLE && output != Output.JSON) {
            throw new CommandException(
                    "unsupported output format\nHint: this command writes simple or json",
                    CommandException.BAD_FEATURE);
        }
        return output;
    }
}
