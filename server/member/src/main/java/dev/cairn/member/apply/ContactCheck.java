package dev.cairn.member.apply;

import dev.cairn.member.request.Completion;
import dev.cairn.member.request.ReadGate;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Tells {@link RevisionTimes} until when the member was up to date. Confined to one thread.
 *
 * <p>A member notices late that it is cut off, and after a pause it still believes in its old leader. So each
 * interruption takes the last confirmations back, and only a linearizable read ends it. At other times, the check sends
 * no message.
 */
public final class ContactCheck {
    private final RevisionTimes times;
    private final ReadGate reads;
    private final long noticeMillis;

    private long term;
    private long observedMillis;
    private boolean isInContact;
    private @Nullable CompletableFuture<Long> read;

    // An entry that was committed at a time. Once it is applied, the member has all writes up to that time.
    private long awaitedIndex;
    private long awaitedMillis;

    public ContactCheck(RevisionTimes times, ReadGate reads, long electionTimeoutMillis) {
        this.times = times;
        this.reads = reads;
        noticeMillis = 2 * electionTimeoutMillis;
    }

    /**
     * Is called ten times a second.
     *
     * @param leaderTerm 0 while the member has no leader
     */
    public void observe(long wallMillis, long leaderTerm, long committedIndex, long appliedIndex) {
        if (leaderTerm != term || wallMillis - observedMillis > RevisionTimes.CONFIRMED_MILLIS) {
            if (isInContact) {
                times.doubt(observedMillis - noticeMillis);
            }
            isInContact = false;
            read = null;
        }
        term = leaderTerm;
        observedMillis = wallMillis;
        if (isInContact ? appliedIndex >= awaitedIndex : read != null && read.state() == Future.State.SUCCESS) {
            times.confirm(awaitedMillis);
            isInContact = true;
            awaitedIndex = committedIndex;
            awaitedMillis = wallMillis;
        } else if (!isInContact && leaderTerm != 0 && (read == null || read.isDone())) {
            CompletableFuture<Long> next = new CompletableFuture<>();
            read = next;
            awaitedMillis = wallMillis;
            reads.await(Completion.of(next::complete, _ -> next.cancel(false)));
        }
    }
}
