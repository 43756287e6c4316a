/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of the checks for corruption. */
@NullMarked
package dev.quorate.server.corruption;

import org.jspecify.annotations.NullMarked;
