package dev.cairn.mvcc.backend.lmdb;

/** The pages of a data file do not form the trees that LMDB has written, and LMDB itself has not noticed it. */
final class DamagedPagesException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    DamagedPagesException(String damage) {
        super(damage);
    }
}
