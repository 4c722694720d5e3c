package dev.cairn.backup.archive;

import dev.cairn.mvcc.snapshot.Settings;

/**
 * A copy of the settings (users, roles and quotas) in the archive. If several copies apply to a revision, a restore
 * uses the one with the highest log index. Immutable.
 *
 * @param from the first revision to which this copy applies. It is below the revision of the settings if the changes in
 *     between were not recorded. For example, a restore of revision 12 uses the settings of revision 15 if their
 *     {@code from} is 10.
 */
public record ArchivedSettings(long from, Settings settings) {}
