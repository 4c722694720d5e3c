package dev.cairn.clientcore.engine;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The life of one client among those that share a connection. A derived client has a child scope. Only children refer
 * to their parents, so a derived client that is never closed leaves nothing behind. Thread-safe.
 */
public final class Scope {
    private final boolean root;

    /**
     * The parent is null for a root. It is also null once this scope is closed, so that only open clients keep their
     * root reachable.
     */
    private volatile @Nullable Scope parent;

    private Scope(@Nullable Scope parent) {
        this.root = parent == null;
        this.parent = parent;
    }

    /** A root ends only with its connection. */
    public static Scope newRoot() {
        return new Scope(null);
    }

    public Scope newChild() {
        return new Scope(this);
    }

    boolean isRoot() {
        return root;
    }

    /** Returns whether this scope or one of its ancestors has been closed. */
    boolean isClosed() {
        return !top().root;
    }

    /** Closes a child scope. Returns its root, unless the child was closed already. */
    Optional<Scope> close() {
        Scope top = top();
        parent = null;
        return Optional.of(top).filter(Scope::isRoot);
    }

    private Scope top() {
        Scope top = this;
        for (Scope above = parent; above != null; above = above.parent) {
            top = above;
        }
        return top;
    }
}
