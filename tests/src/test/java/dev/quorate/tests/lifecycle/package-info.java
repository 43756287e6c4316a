/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of the start and the end of a server: settings, signals and exit codes. */
@NullMarked
package dev.quorate.tests.lifecycle;

import org.jspecify.annotations.NullMarked;
