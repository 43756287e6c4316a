/* SPDX-License-Identifier: Apache-2.0 */
/** The seed of the random tests of all modules, and the JUnit extensions that report on each test. */
@NullMarked
package dev.quorate.api.seed;

import org.jspecify.annotations.NullMarked;
