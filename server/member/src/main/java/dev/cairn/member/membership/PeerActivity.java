package dev.cairn.member.membership;

/** Which other members are connected to this one, according to the peer transport. Thread-safe; never blocks. */
public interface PeerActivity {
    /** For a member without peer connections, or before they exist: no other member is connected. */
    PeerActivity NONE = new PeerActivity() {
        @Override
        public boolean isActive(long memberId) {
            return false;
        }

        @Override
        public boolean isActiveSince(long memberId, long nanos) {
            return false;
        }
    };

    /** Whether the member is connected now. */
    boolean isActive(long memberId);

    /** Whether the member has been connected without interruption since this {@link System#nanoTime}. */
    boolean isActiveSince(long memberId, long nanos);
}
