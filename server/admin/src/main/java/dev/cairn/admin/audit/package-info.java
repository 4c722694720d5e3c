/**
 * The audit of one member: the rules that select calls, the lines with their chain of hashes, and the files. Start with
 * {@link dev.cairn.admin.audit.AuditLog} and {@link dev.cairn.admin.audit.AuditFormat}. The package knows no transport.
 * Callers only queue records; one thread writes them.
 */
@NullMarked
package dev.cairn.admin.audit;

import org.jspecify.annotations.NullMarked;
