package dev.cairn.virtual;

/** Thrown when the machine loses power during a disk operation. Nothing on the machine may continue. */
public final class PowerCut extends RuntimeException {
    private static final long serialVersionUID = 1;

    PowerCut() {
        super("power cut");
    }
}
