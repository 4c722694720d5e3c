package dev.cairn.storage.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.inspection.ContentInspection;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.TableSource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks a snapshot file or the database of an etcd: the checksum, if it has one, every page and every pair. Stateless.
 *
 * <p>Pages have no checksums. So a changed byte within a value is detected only if the file has a checksum.
 */
public final class DatabaseCheck {
    private static final int PAIRS_BETWEEN_NOTES = 4096;

    private DatabaseCheck() {}

    /** @return the last entry that the file includes; empty when it cannot be determined */
    public static Optional<AppliedState> run(Path path, Findings findings) {
        try {
            if (DatabaseFile.hasHash(path)) {
                DatabaseFile.checkHash(path, findings);
                findings.fact(path + ": valid snapshot checksum");
            } else {
                findings.fact(path + ": no checksum, so changed values are not detected");
            }
        } catch (IOException e) {
            findings.problem(path + ": " + e.getMessage());
        }
        try (BoltFile file = DatabaseFile.openPages(path)) {
            findings.at("pages", 0, file.sizeBytes());
            file.check();
            if (file.label() != 0) {
                findings.fact(path + ": snapshot of bootstrap " + Long.toHexString(file.label()));
            }
        } catch (IOException e) {
            // If the structure of the pages is damaged, checking their content is useless.
            findings.problem(String.valueOf(e.getMessage()));
            return Optional.empty();
        }
        try (DatabaseFile file = DatabaseFile.open(path, true, findings)) {
            Content content = new Content(path, file.bytes(), findings);
            file.visit(content);
            return Optional.of(content.finish());
        } catch (IOException e) {
            findings.problem(String.valueOf(e.getMessage()));
            return Optional.empty();
        }
    }

    private static final class Content implements TableSource.Visitor {
        private final Path path;
        private final long bytes;
        private final Findings findings;
        private final ContentInspection inspection;
        private String bucket = "";
        private @Nullable Table table;
        private long pairs;
        private long read;

        Content(Path path, long bytes, Findings findings) {
            this.path = path;
            this.bytes = bytes;
            this.findings = findings;
            this.inspection = new ContentInspection(what -> findings.problem(path + ": " + what));
        }

        @Override
        public void bucket(String name) {
            bucket = name;
            table = null;
            for (Table each : Table.values()) {
                if (each.bucket().equals(name)) {
                    table = each;
                }
            }
            if (table == null && !name.equals("key")) {
                findings.fact(path + ": unknown bucket '" + name + "'");
            }
        }

        @Override
        public void pair(byte[] key, byte[] value) {
            read += (long) key.length + value.length;
            if (pairs++ % PAIRS_BETWEEN_NOTES == 0) {
                findings.at("pairs", read, bytes);
            }
            if (bucket.equals("key")) {
                inspection.revision(key, value);
            } else if (table != null) {
                inspection.pair(table, key, value);
                if (table == Table.MEMBERS) {
                    member(key, value);
                }
            }
        }

        private void member(byte[] key, byte[] value) {
            try {
                long id = MemberFormat.decode(ByteString.copyFrom(value)).id();
                if (!Long.toHexString(id).equals(new String(key, UTF_8))) {
                    findings.problem(path + ": bucket members, key " + new String(key, UTF_8) + ": holds member "
                            + Long.toHexString(id));
                }
            } catch (IOException e) {
                findings.problem(path + ": bucket members, key " + new String(key, UTF_8) + ": " + e.getMessage());
            }
        }

        AppliedState finish() {
            inspection.finish();
            findings.fact(path + ": " + pairs + " pairs, " + inspection.revisions() + " of them revisions up to "
                    + inspection.newestRevision() + ", compacted revision " + inspection.compactedRevision()
                    + ", applied index " + inspection.index() + ", term " + inspection.term());
            return new AppliedState(inspection.index(), inspection.term(), ByteString.EMPTY);
        }
    }
}
