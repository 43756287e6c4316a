/* SPDX-License-Identifier: Apache-2.0 */
/** Tests of the checks for corruption. */
@NullMarked
package dev.quorate.member.corruption;

import org.jspecify.annotations.NullMarked;
