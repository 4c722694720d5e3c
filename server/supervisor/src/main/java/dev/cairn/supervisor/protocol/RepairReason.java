package dev.cairn.supervisor.protocol;

import dev.cairn.member.stop.StopException;
import java.util.Arrays;

/**
 * Why a member asks for its replacement. Decisions use the cause, never the text. Immutable.
 *
 * @param text the sentence for the operator. {@code repair.json} stores only this sentence, and the cause is recovered
 *     from it.
 */
public record RepairReason(Cause cause, String text) {
    /** The placeholder in a record that has no request. */
    public static final RepairReason NONE = damage("");

    /** The sentences are stored in {@code repair.json}, so they must not change. */
    public enum Cause {
        /** The files fail their own checksums. The text says where. */
        DAMAGED(""),
        /** The directory has no data, and the cluster has run with this member. */
        EMPTY(StopException.NO_DATA),
        /** The directory has never served, and the peers know the member by another one. */
        NEW_AND_REFUSED("the peers refuse this new directory"),
        /**
         * The directory has never served. Its member ID has been removed, or has acknowledged entries that the
         * directory lacks.
         */
        NEW_AND_LEFT_BEHIND("the cluster has left this new directory behind"),
        /**
         * The files are intact and have served. But their member ID has been removed, or has acknowledged entries that
         * the files lack.
         */
        OUTDATED("the directory is an older copy, or its member ID has been removed"),

        /** The files are intact, and their data differs from that of a majority with the same log. */
        DIVERGED("the data differs from that of the majority"),

        /** {@code etcdutl member replace} has added the member, under an ID that does not show its purpose. */
        REPLACED("an operator has replaced this member");

        private final String sentence;

        Cause(String sentence) {
            this.sentence = sentence;
        }

        /** Whether a volume that is not mounted would look the same. */
        public boolean isNewDirectory() {
            return this == EMPTY || this == NEW_AND_REFUSED || this == NEW_AND_LEFT_BEHIND;
        }

        public RepairReason reason() {
            return new RepairReason(this, sentence);
        }
    }

    public static RepairReason damage(String text) {
        return new RepairReason(Cause.DAMAGED, text);
    }

    public static RepairReason decode(String text) {
        return Arrays.stream(Cause.values())
                .filter(cause -> cause.sentence.equals(text))
                .findFirst()
                .map(Cause::reason)
                .orElse(damage(text));
    }
}
