/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of the whole product. Start with {@link dev.quorate.tests.WalkThroughTest}; each subpackage has one topic. */
@NullMarked
package dev.quorate.tests;

import org.jspecify.annotations.NullMarked;
