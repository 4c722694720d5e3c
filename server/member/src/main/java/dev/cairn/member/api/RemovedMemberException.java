package dev.cairn.member.api;

/** The store of a member that starts holds its own removal. */
public final class RemovedMemberException extends StartException {
    public RemovedMemberException(String message) {
        super(message);
    }
}
