/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of the command line. */
@NullMarked
package dev.quorate.tests.ctl;

import org.jspecify.annotations.NullMarked;
