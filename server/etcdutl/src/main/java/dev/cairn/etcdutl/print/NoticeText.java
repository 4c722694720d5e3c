package dev.cairn.etcdutl.print;

import dev.cairn.config.ConfigNotice;
import java.util.stream.Collectors;

/** What the server would log about its settings, as plain lines. Stateless. */
public final class NoticeText {
    private NoticeText() {}

    public static String of(ConfigNotice notice) {
        return notice.message()
                + notice.fields().stream()
                        .map(field -> "; " + field.key() + ": " + field.value())
                        .collect(Collectors.joining());
    }
}
