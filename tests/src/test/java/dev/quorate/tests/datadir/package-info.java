/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of the data directory and of the commands that change it. */
@NullMarked
package dev.quorate.tests.datadir;

import org.jspecify.annotations.NullMarked;
