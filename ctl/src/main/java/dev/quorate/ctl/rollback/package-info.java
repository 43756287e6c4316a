/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The command {@code rollback}, which returns keys to an earlier state, and the plan file that lets it resume and undo.
 *
 * <p>Starting point: {@link dev.quorate.ctl.rollback.RollbackCommand}.
 */
@NullMarked
package dev.quorate.ctl.rollback;

import org.jspecify.annotations.NullMarked;
