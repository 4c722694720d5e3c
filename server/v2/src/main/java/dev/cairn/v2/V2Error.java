package dev.cairn.v2;

import dev.cairn.json.JsonEscapes;
import dev.cairn.json.JsonWriter;

/**
 * An error as v2 clients see it. Immutable.
 *
 * @param cause usually the path at which the request failed; omitted from the response if empty
 * @param index the store's revision when the error was found, 0 if the store was not read
 */
public record V2Error(ErrorCode code, String cause, long index) {
    /** The body of the response. */
    public String json() {
        JsonWriter json = new JsonWriter(JsonEscapes.V2_KEYS).beginObject();
        json.field("errorCode", code.number()).field("message", code.message()).optional("cause", cause);
        return json.name("index").unsigned(index).endObject() + "\n";
    }
}
