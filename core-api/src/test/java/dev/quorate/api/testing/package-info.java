/* SPDX-License-Identifier: Apache-2.0 */
/** Observation of file operations and generation of manual pages, for the tests of all modules. */
@NullMarked
package dev.quorate.api.testing;

import org.jspecify.annotations.NullMarked;
