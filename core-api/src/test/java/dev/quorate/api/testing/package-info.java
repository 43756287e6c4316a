/* SPDX-License-Identifier: Apache-2.0 */
/** Observation of file operations, for the tests of all modules. */
@NullMarked
package dev.quorate.api.testing;

import org.jspecify.annotations.NullMarked;
