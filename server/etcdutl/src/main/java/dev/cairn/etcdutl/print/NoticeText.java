package dev.cairn.etcdutl.print;

import dev.cairn.config.ConfigNotice;
import dev.cairn.config.Outcome;
import java.util.List;
import java.util.stream.Collectors;

/** What the server would log about its settings, as plain lines. Stateless. */
public final class NoticeText {
    private NoticeText() {}

    /** The server prints an error of syntax before its usage, and logs any other error last. */
    public static String reason(Outcome.Exit exit) {
        List<ConfigNotice> notices = exit.notices();
        return notices.isEmpty()
                ? exit.stderr().lines().findFirst().orElse("these flags start no member")
                : of(notices.get(notices.size() - 1));
    }

    public static String of(ConfigNotice notice) {
        return notice.message()
                + notice.fields().stream()
                        .map(field -> "; " + field.key() + ": " + field.value())
                        .collect(Collectors.joining());
    }
}
