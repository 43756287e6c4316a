/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Consensus on the rows of a shared database (ADR 0048). It runs one step at a time, and never waits for the database.
 *
 * <p>An instance joins with a row called a <i>hello</i>. A <i>hint</i> is a notification of a new row. <i>Chores</i>
 * are the leader's background tasks. A <i>jump</i> skips revisions, and a <i>raise</i> also compacts the history. A
 * <i>witness</i> is an instance that has served rows which the database has lost.
 */
@NullMarked
package dev.quorate.log.shared.log;

import org.jspecify.annotations.NullMarked;
