/* SPDX-License-Identifier: Apache-2.0 */
/** Texts for logs and error messages. Every package may use this one. */
@NullMarked
package dev.quorate.api.text;

import org.jspecify.annotations.NullMarked;
