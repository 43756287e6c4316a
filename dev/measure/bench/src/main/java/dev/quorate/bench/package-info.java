/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Benchmarks, which are run manually by {@code dev/measure/index}.
 *
 * <p>Starting points: {@link dev.quorate.bench.IndexBenchmark} measures the speed of the key index,
 * {@link dev.quorate.bench.IndexMemory} its memory.
 *
 * <p>The build does not run them, and no test depends on their results.
 */
@NullMarked
package dev.quorate.bench;

import org.jspecify.annotations.NullMarked;
