/* SPDX-License-Identifier: Apache-2.0 */
/** Measurements that the scripts in {@code dev} start. The build does not run them. */
@NullMarked
package dev.quorate.tests.measure;

import org.jspecify.annotations.NullMarked;
