package dev.cairn.auth;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides as etcd does whether permissions cover a reversed range, whose end is before its start. Such a range contains
 * no key, but a transaction with one writes only if it is permitted, so all members must agree.
 *
 * <p>etcd keeps the permissions in a red-black tree, ordered by their starts, and searches for one that contains the
 * start of the range. It gives up at a node that lies wholly between the end and the start. So the answer depends on
 * the shape of the tree, which follows from the order of insertion. Immutable after its construction.
 */
final class PermissionTree {
    private static final Comparator<KeyRange> ORDER = Comparator.comparing(KeyRange::start, KeyRange.KEY_ORDER)
            .thenComparing(KeyRange::end, Comparator.nullsLast(KeyRange.KEY_ORDER));

    private static final int LEFT = 0;
    private static final int RIGHT = 1;

    private static final class Node {
        final KeyRange range;
        final @Nullable Node[] children = new Node[2];
        boolean red = true;

        Node(KeyRange range) {
            this.range = range;
        }
    }

    private @Nullable Node root;

    /** @param ranges in the order of the user's roles, and of the permissions of each */
    PermissionTree(List<KeyRange> ranges) {
        for (KeyRange range : ranges) {
            root = insert(root, range);
            root.red = false;
        }
    }

    /** The bottom-up insertion of Cormen et al. Returns the node that takes the place of the given one. */
    private static Node insert(@Nullable Node node, KeyRange range) {
        if (node == null) {
            return new Node(range);
        }
        int side = ORDER.compare(range, node.range) < 0 ? LEFT : RIGHT;
        Node child = insert(node.children[side], range);
        node.children[side] = child;
        if (!child.red || !(isRed(child.children[LEFT]) || isRed(child.children[RIGHT]))) {
            return node;
        }
        node.red = true;
        Node sibling = node.children[1 - side];
        if (sibling != null && sibling.red) {
            child.red = false;
            sibling.red = false;
            return node;
        }
        if (isRed(child.children[1 - side])) {
            node.children[side] = raise(child, 1 - side);
        }
        Node top = raise(node, side);
        top.red = false;
        return top;
    }

    /** Rotates a child above its parent, and returns it. */
    private static Node raise(Node parent, int side) {
        Node child = Objects.requireNonNull(parent.children[side]);
        parent.children[side] = child.children[1 - side];
        child.children[1 - side] = parent;
        return child;
    }

    private static boolean isRed(@Nullable Node node) {
        return node != null && node.red;
    }

    boolean coversReversed(ByteString start, ByteString end) {
        return finds(root, start, end);
    }

    private static boolean finds(@Nullable Node node, ByteString start, ByteString end) {
        if (node == null) {
            return false;
        }
        if (KeyRange.KEY_ORDER.compare(start, node.range.start()) < 0) {
            return finds(node.children[LEFT], start, end);
        }
        if (node.range.contains(start)) {
            return true;
        }
        return KeyRange.KEY_ORDER.compare(node.range.start(), end) < 0
                && (finds(node.children[LEFT], start, end) || finds(node.children[RIGHT], start, end));
    }
}
