/* SPDX-License-Identifier: Apache-2.0 */
/**
 * File operations whose correct form depends on the file system.
 *
 * <p>Starting point: {@link dev.quorate.files.DurableFiles}.
 *
 * <p>No other package sets POSIX permissions, syncs a directory or renames a file. The core does not use this package,
 * because the core knows no disk.
 */
@NullMarked
package dev.quorate.files;

import org.jspecify.annotations.NullMarked;
