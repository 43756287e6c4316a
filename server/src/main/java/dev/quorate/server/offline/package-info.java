/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Operations on data directories of stopped members.
 *
 * <p>Starting points: {@link dev.quorate.server.offline.SnapshotRestore} for snapshots,
 * {@link dev.quorate.server.offline.StoppedMember} for data directories.
 *
 * <p>A restore or a conversion writes beside the old data, reads its result back, and commits it by one rename. A
 * migration from v2 needs two renames, and {@code file migrate} changes the store in place. Checks and dry runs open
 * all files read-only.
 *
 * <p>Source: etcd v3.7.1, {@code etcdutl/snapshot/v3_snapshot.go}.
 */
@NullMarked
package dev.quorate.server.offline;

import org.jspecify.annotations.NullMarked;
