/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Random and very long inputs for tests of parsers.
 *
 * <p>Starting point: {@link dev.quorate.api.mutation.Mutations}.
 */
@NullMarked
package dev.quorate.api.mutation;

import org.jspecify.annotations.NullMarked;
