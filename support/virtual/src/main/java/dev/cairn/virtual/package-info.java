/**
 * Time, partitions and disks that a program controls. The simulation drives them from one thread, embedded members from
 * several. Start with {@link dev.cairn.virtual.VirtualClock}, {@link dev.cairn.virtual.Partitions} and
 * {@link dev.cairn.virtual.MemoryDisk}. Depends on the JDK only.
 */
@NullMarked
package dev.cairn.virtual;

import org.jspecify.annotations.NullMarked;
