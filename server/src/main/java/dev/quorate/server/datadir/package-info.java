/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Contents of a data directory: the places of the stores, locks, replacements that survive a crash, and the log entries
 * of etcd's v2 store.
 *
 * <p>Starting point: {@link dev.quorate.server.datadir.DataDir}, which opens a data directory.
 */
@NullMarked
package dev.quorate.server.datadir;

import org.jspecify.annotations.NullMarked;
