/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Storage engines on H2's MVStore: {@code h2} with a file, {@code memory} without.
 *
 * <p>Starting points: {@link dev.quorate.storage.h2.H2EngineProvider},
 * {@link dev.quorate.storage.h2.MemoryEngineProvider}.
 *
 * <p>This package decides when to commit and sync; automatic commits of MVStore are disabled. Changes reach the file
 * atomically, in blocks with checksums, so that corruption is detected. An interrupt of a calling thread does not close
 * the file.
 *
 * <p>Source: the contract of {@link dev.quorate.api.storage.StorageEngine}; H2 2.6.260, {@code org.h2.mvstore}.
 */
@NullMarked
package dev.quorate.storage.h2;

import org.jspecify.annotations.NullMarked;
