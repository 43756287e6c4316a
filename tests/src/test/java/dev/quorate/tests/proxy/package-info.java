/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of the proxies. */
@NullMarked
package dev.quorate.tests.proxy;

import org.jspecify.annotations.NullMarked;
