/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Contents of a data directory: the places of the stores, locks, replacements that survive a crash, and the log entries
 * of etcd's v2 store.
 *
 * <p>Starting point: {@code DataDir}, which opens a data directory. Like {@code V2Data}, it is in {@code server.boot},
 * because it turns the failures of this package into a {@code BootException} with a message for the operator.
 */
@NullMarked
package dev.quorate.server.datadir;

import org.jspecify.annotations.NullMarked;
