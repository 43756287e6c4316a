/* SPDX-License-Identifier: Apache-2.0 */
/** Overload test: a server with a small heap under heavy loads, observed by a well-behaved client. */
@NullMarked
package dev.quorate.tests.overload;

import org.jspecify.annotations.NullMarked;
