package dev.cairn.spring;

import dev.cairn.client.Query;

/**
 * The keys of one owner and profile. Immutable.
 *
 * @param path a prefix such as {@code config/shop,dev/}, or a key such as {@code config/shop.yml}
 */
record ConfigContext(String path, boolean isOfProfile) {
    boolean isFile() {
        return !path.endsWith("/");
    }

    Query query() {
        return isFile() ? Query.key(path) : Query.prefix(path);
    }

    @Override
    public String toString() {
        return path;
    }
}
