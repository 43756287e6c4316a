/* SPDX-License-Identifier: Apache-2.0 */
/** A storage engine that keeps its rows on the heap, and a journal of its batches in one file. */
@NullMarked
package example;

import org.jspecify.annotations.NullMarked;
