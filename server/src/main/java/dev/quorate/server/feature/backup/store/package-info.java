/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The port for a backup location, and its adapters for a directory and a bucket.
 *
 * <p>Starting point: {@link dev.quorate.server.feature.backup.store.BackupStore}. Callers never ask which adapter they
 * have: each difference between the locations is a method of the port, and {@code BackupStoreContract} tests it.
 */
@NullMarked
package dev.quorate.server.feature.backup.store;

import org.jspecify.annotations.NullMarked;
