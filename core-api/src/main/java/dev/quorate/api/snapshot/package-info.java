/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Outbound port to snapshot files. Such a file contains a whole store. Clients save it as a backup, a leader sends it
 * to a member that is far behind, and a new data directory can be restored from it.
 *
 * <p>Starting points: {@link dev.quorate.api.snapshot.SnapshotFormat}, then
 * {@link dev.quorate.api.snapshot.SnapshotImage} for writing and {@link dev.quorate.api.snapshot.SnapshotFile} for
 * reading. {@link dev.quorate.api.snapshot.ObjectStore} is the port to a bucket that keeps backups.
 *
 * <p>Reading and writing need only the memory of a few rows, regardless of the size of the store. The implementation is
 * found by {@link java.util.ServiceLoader}; an embedding program that never creates a snapshot does not need one.
 */
@NullMarked
package dev.quorate.api.snapshot;

import org.jspecify.annotations.NullMarked;
