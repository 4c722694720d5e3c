package dev.cairn.proxy.rpc;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cairn.dns.MachineName;
import dev.cairn.json.JsonEscapes;
import dev.cairn.json.JsonWriter;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Pure functions: the keys and values under which proxies register, in the format of etcd's endpoint naming library, so
 * that they are compatible with etcd's proxies and clients.
 */
final class ProxyNames {
    private static final int ADD = 0;

    private ProxyNames() {}

    /** A registered proxy. */
    record ProxyAddress(String address, String host) {}

    static ByteString key(String prefix, String address) {
        return ByteString.copyFromUtf8(prefix + "/" + address);
    }

    /** The start of the range of all keys under the prefix. */
    static ByteString first(String prefix) {
        return ByteString.copyFromUtf8(prefix + "/");
    }

    /** The exclusive end of that range. */
    static ByteString end(String prefix) {
        // '0' is the character after '/'.
        return ByteString.copyFromUtf8(prefix + "0");
    }

    static ByteString value(ProxyAddress place) {
        JsonWriter meta = new JsonWriter(JsonEscapes.PLAIN).beginObject();
        meta.field("name", place.host()).endObject();
        JsonWriter update = new JsonWriter(JsonEscapes.PLAIN).beginObject();
        update.field("Op", ADD).field("Addr", place.address());
        update.field("Metadata", meta.toString()).endObject();
        return ByteString.copyFrom(update.toString(), StandardCharsets.UTF_8);
    }

    /** Returns null if the value is not a registration. */
    static @Nullable ProxyAddress parse(ByteString value) {
        try {
            JsonObject update = JsonParser.parseString(value.toStringUtf8()).getAsJsonObject();
            JsonElement address = update.get("Addr");
            JsonElement meta = update.get("Metadata");
            JsonElement name = meta == null || !meta.isJsonPrimitive()
                    ? null
                    : JsonParser.parseString(meta.getAsString())
                            .getAsJsonObject()
                            .get("name");
            return address == null
                    ? null
                    : new ProxyAddress(address.getAsString(), name == null ? "" : name.getAsString());
        } catch (JsonParseException | IllegalStateException | UnsupportedOperationException e) {
            return null;
        }
    }

    /** The host name of this machine. */
    static String host() {
        return MachineName.ofKernel().orElseGet(ProxyNames::lookUpHost);
    }

    private static String lookUpHost() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "";
        }
    }
}
