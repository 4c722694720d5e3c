/**
 * The program that {@code bin/etcd} runs to record the class cache: it starts members in a temporary directory and
 * sends them typical calls. It is a part of the distribution, but no server and no Java library depends on it.
 *
 * <p>Read {@link dev.cairn.training.TrainingRun} first. One thread drives the run, which ends its own process.
 */
@NullMarked
package dev.cairn.training;

import org.jspecify.annotations.NullMarked;
