/**
 * What is wrong with the cluster, and what the console shows about it. Start with
 * {@link dev.cairn.admin.diagnosis.Doctor}, a pure function from the reports of all members to findings.
 *
 * <p>Each member observes itself on the housekeeping thread ({@link dev.cairn.admin.diagnosis.MetricSamples},
 * {@link dev.cairn.admin.diagnosis.EventLog}), and counts calls in its {@link dev.cairn.admin.diagnosis.ClientTable}.
 * All of that is bounded and lives in memory. Nothing here goes through the log, so nothing needs a quorum.
 */
@NullMarked
package dev.cairn.admin.diagnosis;

import org.jspecify.annotations.NullMarked;
