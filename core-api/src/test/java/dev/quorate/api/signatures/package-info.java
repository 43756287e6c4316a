/* SPDX-License-Identifier: Apache-2.0 */
/** The facts that the records of the offered API consist of. */
@NullMarked
package dev.quorate.api.signatures;

import org.jspecify.annotations.NullMarked;
