/**
 * The audit of one member: which calls it records, their lines with a chain of hashes, and the files. Start with
 * {@link dev.cairn.admin.audit.AuditLog} and {@link dev.cairn.admin.audit.AuditFormat}. Knows no transport. Callers
 * only queue records; one thread writes them.
 */
@NullMarked
package dev.cairn.admin.audit;

import org.jspecify.annotations.NullMarked;
