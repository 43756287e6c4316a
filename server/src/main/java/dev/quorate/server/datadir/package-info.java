/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Contents of a data directory: the places of the stores, locks, replacements that survive a crash, and the log entries
 * of etcd's v2 store.
 *
 * <p>{@code DataDir} and {@code V2Data} in {@code server.boot} use them, and turn their failures into messages for the
 * operator.
 */
@NullMarked
package dev.quorate.server.datadir;

import org.jspecify.annotations.NullMarked;
