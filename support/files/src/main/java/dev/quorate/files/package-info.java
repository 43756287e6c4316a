/* SPDX-License-Identifier: Apache-2.0 */
/**
 * File operations whose correct form depends on the file system, and the decoding of text files of users.
 *
 * <p>Starting points: {@link dev.quorate.files.DurableFiles}, {@link dev.quorate.files.UserText}.
 *
 * <p>No other package sets POSIX permissions, syncs a directory or renames a file. The core does not use this package,
 * because the core knows no disk.
 */
@NullMarked
package dev.quorate.files;

import org.jspecify.annotations.NullMarked;
