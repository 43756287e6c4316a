/* SPDX-License-Identifier: Apache-2.0 */
/** Waiting with a time limit, for the tests of all modules. */
@NullMarked
package dev.quorate.api.waiting;

import org.jspecify.annotations.NullMarked;
