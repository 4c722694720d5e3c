package dev.cairn.transport.tls;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An object that is created from files, and created again when their content changes. If the files cannot be used, for
 * instance because only one file of a pair has been replaced yet, the last good object stays in use. An object that
 * needs no files is created at its first use, since no file error can occur; so a start without TLS does not read the
 * runtime's trust store. Thread-safe.
 *
 * @param <T> the type of the object; immutable
 */
final class ReloadedFiles<T> {
    private static final Logger LOG = LoggerFactory.getLogger(ReloadedFiles.class);

    /** Creates the object from the contents of the files, in the order of their names. */
    interface Loader<T> {
        T load(List<TlsFile> files) throws TlsException;
    }

    private record Loaded<T>(List<TlsFile> files, T of) {}

    private final List<TlsSettings.Named> names;
    private final Loader<T> maker;
    private final ReentrantLock making = new ReentrantLock();
    private volatile FileStamps stamps;
    private volatile @Nullable Loaded<T> loaded;

    /** @throws TlsException what is wrong, and with which file */
    ReloadedFiles(List<TlsSettings.Named> names, Loader<T> maker) throws TlsException {
        this.names = names;
        this.maker = maker;
        this.stamps = stamps();
        if (!names.isEmpty()) {
            load(TlsFile.readAll(names));
        }
    }

    private T load(List<TlsFile> files) throws TlsException {
        T of = maker.load(files);
        loaded = new Loaded<>(files, of);
        return of;
    }

    /**
     * Returns the object for the current files; may read them. While one thread creates a new object, other threads
     * receive the previous one.
     */
    T current() {
        Loaded<T> before = loaded;
        if (before == null) {
            return ofNothing();
        }
        FileStamps now = stamps();
        if (!stamps.covers(now) && making.tryLock()) {
            try {
                reload();
            } catch (TlsException e) {
                if (!stamps.sameAs(now)) {
                    LOG.atWarn()
                            .setMessage("failed to reload TLS files; the previous ones stay in use")
                            .addKeyValue("error", e.getMessage())
                            .log();
                }
            } finally {
                stamps = now;
                making.unlock();
            }
        }
        return Objects.requireNonNull(loaded).of();
    }

    private T ofNothing() {
        making.lock();
        try {
            Loaded<T> before = loaded;
            return before != null ? before.of() : load(List.of());
        } catch (TlsException e) {
            throw new IllegalStateException(e);
        } finally {
            making.unlock();
        }
    }

    private void reload() throws TlsException {
        List<TlsFile> files = TlsFile.readAll(names);
        if (TlsFile.same(files, Objects.requireNonNull(loaded).files())) {
            return;
        }
        load(files);
        LOG.atInfo()
                .setMessage("reloaded TLS files")
                .addKeyValue(
                        "files",
                        names.stream().map(TlsSettings.Named::path).toList().toString())
                .log();
    }

    private FileStamps stamps() {
        return FileStamps.of(names.stream().map(TlsSettings.Named::path).toList());
    }
}
