package dev.cairn.v2.admin;

import dev.cairn.config.ConfigException;
import dev.cairn.json.JsonWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Immutable. The permissions of a v2 role: patterns of paths, either exact or with a star at the end.
 *
 * @param read null if none was ever given, which etcd shows differently from an empty list
 * @param write like {@code read}
 */
record PathAccess(@Nullable List<String> read, @Nullable List<String> write) {
    static final PathAccess NONE = new PathAccess(null, null);
    static final PathAccess EVERYTHING = new PathAccess(List.of("/*"), List.of("/*"));

    /** The access after a change, or why the change is refused. */
    record Changed(PathAccess access, @Nullable AuthRefusal refusal) {}

    /** @param permissions {@code {"kv":{"read":[..],"write":[..]}}}; null for none */
    static PathAccess decode(@Nullable JsonBody permissions) throws ConfigException {
        JsonBody kv = permissions == null ? null : permissions.object("kv");
        return kv == null ? NONE : new PathAccess(kv.texts("read"), kv.texts("write"));
    }

    boolean isEmpty() {
        return readList().isEmpty() && writeList().isEmpty();
    }

    List<String> readList() {
        return read == null ? List.of() : read;
    }

    List<String> writeList() {
        return write == null ? List.of() : write;
    }

    /** Whether the path may be accessed or, if {@code recursive}, everything that begins with it. */
    boolean allows(String path, boolean toWrite, boolean recursive) {
        return (toWrite ? writeList() : readList())
                .stream()
                        .anyMatch(pattern -> pattern.endsWith("*")
                                ? path.startsWith(pattern.substring(0, pattern.length() - 1))
                                : !recursive && path.equals(pattern));
    }

    Changed grant(PathAccess more) {
        for (String pattern : more.readList()) {
            if (readList().contains(pattern) || occursTwice(more.readList(), pattern)) {
                return refused("read", pattern);
            }
        }
        for (String pattern : more.writeList()) {
            if (writeList().contains(pattern) || occursTwice(more.writeList(), pattern)) {
                return refused("write", pattern);
            }
        }
        return new Changed(
                new PathAccess(union(readList(), more.readList()), union(writeList(), more.writeList())), null);
    }

    private static boolean occursTwice(List<String> patterns, String pattern) {
        return patterns.indexOf(pattern) != patterns.lastIndexOf(pattern);
    }

    private Changed refused(String way, String pattern) {
        return new Changed(this, AuthRefusal.conflict("Granting duplicate " + way + " permission " + pattern));
    }

    /** Patterns that were not granted are ignored. */
    PathAccess revoke(PathAccess less) {
        return new PathAccess(difference(readList(), less.readList()), difference(writeList(), less.writeList()));
    }

    private static List<String> union(List<String> some, List<String> more) {
        TreeSet<String> all = new TreeSet<>(some);
        all.addAll(more);
        return List.copyOf(all);
    }

    private static List<String> difference(List<String> some, List<String> less) {
        List<String> left = new ArrayList<>(new TreeSet<>(some));
        left.removeAll(less);
        return List.copyOf(left);
    }

    String json() {
        JsonWriter json = new JsonWriter().beginObject().name("kv").beginObject();
        json.name("read").strings(read).name("write").strings(write);
        return json.endObject().endObject().toString();
    }
}
