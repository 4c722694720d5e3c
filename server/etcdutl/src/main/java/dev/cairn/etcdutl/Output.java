package dev.cairn.etcdutl;

import java.util.Arrays;

/** The output formats of {@code --write-out}. */
enum Output {
    SIMPLE,
    TABLE,
    JSON,
    FIELDS;

    private static final String ALL = "\nHint: --write-out is simple, table, json or fields";

    /** @throws CommandException with etcd's message when the format is unknown or this tool does not support it */
    static Output of(String text) throws CommandException {
        if (text.equals("protobuf")) {
            throw new CommandException("protobuf not supported as output format" + ALL, CommandException.BAD_FEATURE);
        }
        return Arrays.stream(values())
                .filter(each -> each.name().toLowerCase(java.util.Locale.ROOT).equals(text))
                .findFirst()
                .orElseThrow(
                        () -> new CommandException("unsupported output format" + ALL, CommandException.BAD_FEATURE));
    }

    /** For commands that print either JSON or text. */
    boolean choosesJson() throws CommandException {
        if (this == FIELDS) {
            throw new CommandException(
                    "fields not supported as output format\nHint: this command writes simple, table or json",
                    CommandException.BAD_FEATURE);
        }
        return this == JSON;
    }
}
