/* SPDX-License-Identifier: Apache-2.0 */
/** Deprecated name of the snapshot format, which is part of {@code quorate-storage-bbolt}. */
@NullMarked
package dev.quorate.snapshot;

import org.jspecify.annotations.NullMarked;
