/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of a store inside an application that takes no care of it. */
@NullMarked
package dev.quorate.tests.careless;

import org.jspecify.annotations.NullMarked;
