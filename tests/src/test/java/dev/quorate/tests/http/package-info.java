/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of the JSON gateway and the HTTP pages. */
@NullMarked
package dev.quorate.tests.http;

import org.jspecify.annotations.NullMarked;
