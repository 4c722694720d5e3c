package dev.cairn.backup.schedule;

import dev.cairn.backup.remote.Bucket;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;

/** A bucket in memory, whose requests fail on demand. Confined to one thread. */
final class MemoryBucket implements Bucket {
    final NavigableMap<String, byte[]> objects = new TreeMap<>();

    /** Each request that was made, as "put KEY" and the like. */
    final List<String> requests = new ArrayList<>();

    Predicate<String> failing = request -> false;

    private void request(String text) throws IOException {
        requests.add(text);
        if (failing.test(text)) {
            throw new IOException("unreachable");
        }
    }

    @Override
    public Map<String, Long> list(String directory, String after) throws IOException {
        request("list " + directory);
        Map<String, Long> found = new HashMap<>();
        objects.tailMap(directory + after, false).forEach((key, content) -> {
            if (key.startsWith(directory)) {
                found.put(key.substring(directory.length()).replaceFirst("/.*", "/"), (long) content.length);
            }
        });
        return found;
    }

    @Override
    public void put(String key, long bytes, Content content) throws IOException {
        request("put " + key);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        content.writeTo(out);
        if (out.size() != bytes) {
            throw new AssertionError(key + " has " + out.size() + " bytes instead of " + bytes);
        }
        objects.put(key, out.toByteArray());
    }

    @Override
    public InputStream get(String key) throws IOException {
        request("get " + key);
        if (!objects.containsKey(key)) {
            throw new NoSuchFileException(key);
        }
        return new ByteArrayInputStream(content(key));
    }

    @Override
    public void delete(String key) throws IOException {
        request("delete " + key);
        objects.remove(key);
    }

    byte[] content(String key) {
        return Objects.requireNonNull(objects.get(key), key);
    }

    List<String> keys(String suffix) {
        return objects.keySet().stream().filter(key -> key.endsWith(suffix)).toList();
    }
}
