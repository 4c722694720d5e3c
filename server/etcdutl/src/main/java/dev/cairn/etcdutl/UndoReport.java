package dev.cairn.etcdutl;

import dev.cairn.etcdutl.history.Tally;
import dev.cairn.etcdutl.history.UndoPlan;
import dev.cairn.etcdutl.history.UndoPlan.Change;
import dev.cairn.etcdutl.history.UndoWriter;
import dev.cairn.etcdutl.history.UndoWriter.Outcome;
import dev.cairn.json.JsonEscapes;
import dev.cairn.json.JsonWriter;
import java.io.PrintWriter;
import java.util.Locale;

/** Prints the plan and the result of {@code etcdutl undo}, as text or as one JSON object. Used once. */
final class UndoReport {
    private final PrintWriter out;
    private final boolean asJson;
    private final JsonWriter json = new JsonWriter(JsonEscapes.PLAIN).beginObject();
    private boolean hasActed;
    private boolean isRest;

    UndoReport(PrintWriter out, boolean asJson) {
        this.out = out;
        this.asJson = asJson;
    }

    void plan(String prefix, UndoPlan plan, long plannedAt, boolean deletesNew) {
        isRest = plan.tally(Change.ALREADY).count() > 0;
        json.field("prefix", prefix).field("to_revision", plan.revision()).field("planned_at", plannedAt);
        json.field("source", plan.source())
                .optional("notes", plan.doubts())
                .name("plan")
                .beginObject();
        say("Plan: take " + prefix + "* from revision " + plannedAt + " back to revision " + plan.revision()
                + ", as in " + plan.source() + ".");
        for (Change change : Change.values()) {
            tally(
                    change,
                    plan.tally(change),
                    switch (change) {
                        case DELETED -> "deleted, to bring back";
                        case CHANGED -> "changed, to set back";
                        case CREATED ->
                            deletesNew ? "created, to delete" : "created, to keep unless you add --delete-new";
                        case LEASE_ENDED -> "to leave, because their lease has ended";
                        case ALREADY -> "were already set back";
                        case CONFLICT -> "to leave, because they were written after the plan";
                    });
        }
        json.endObject();
        plan.doubts().forEach(this::say);
        if (plan.writes() == 0) {
            say("There is nothing to do.");
        }
    }

    /** @param inverse the command that undoes these writes; empty if there are none */
    void result(UndoWriter writer, String inverse) {
        hasActed = true;
        long first = writer.firstRevision();
        long last = writer.lastRevision();
        say("Result:");
        json.name("result").beginObject();
        for (Outcome outcome : Outcome.values()) {
            tally(
                    outcome,
                    writer.tally(outcome),
                    switch (outcome) {
                        case WRITTEN ->
                            "written, "
                                    + (first == last
                                            ? "at once in revision " + last
                                            : "in revisions " + first + " to " + last);
                        case ALREADY -> "were already as wanted";
                        case CONFLICT -> "left, because they were written after the plan";
                        case LEASE_ENDED -> "left, because their lease has ended";
                        case REFUSED ->
                            "refused, because they are too large, or the user may not write all keys of their lease";
                        case UNKNOWN -> "may or may not be written";
                    });
        }
        if (writer.left() > 0) {
            say("%9d not done".formatted(writer.left()));
        }
        json.field("not_done", writer.left()).optional("first_revision", first).optional("last_revision", last);
        json.endObject().optional("undo_command", inverse);
        if (!inverse.isEmpty()) {
            say((isRest ? "To undo this run, but not the earlier ones: " : "To undo this: ") + inverse);
        }
    }

    /** @param command what carries out the rest of the plan; empty if nothing is left */
    void end(String command) {
        if (asJson) {
            out.println(json.optional("command", command).endObject());
        } else if (!command.isEmpty()) {
            out.println((hasActed ? "To go on: " : "Nothing is changed yet. To carry this out: ") + command);
        }
    }

    private void tally(Enum<?> kind, Tally keys, String words) {
        json.name(kind.name().toLowerCase(Locale.ROOT)).beginObject();
        json.field("count", keys.count())
                .name("examples")
                .strings(keys.examples())
                .endObject();
        if (keys.count() > 0) {
            // The plan has shown examples of the keys that are now as wanted.
            boolean isAsPlanned = kind == Outcome.WRITTEN || kind == Outcome.ALREADY || kind == Change.ALREADY;
            say("%9d %s".formatted(keys.count(), words)
                    + (isAsPlanned
                            ? ""
                            : ": " + String.join(", ", keys.examples())
                                    + (keys.count() > keys.examples().size() ? ", ..." : "")));
        }
    }

    private void say(String line) {
        if (!asJson) {
            out.println(line);
        }
    }
}
