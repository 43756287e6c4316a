/* SPDX-License-Identifier: Apache-2.0 */
/** Runs the steps of a shared log one at a time, and retries its calls to the database. */
@NullMarked
package dev.quorate.log.shared.loop;

import org.jspecify.annotations.NullMarked;
