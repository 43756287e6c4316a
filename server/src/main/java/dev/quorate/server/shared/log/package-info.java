/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Consensus on the rows of a shared database (ADR 0048). It runs one step at a time, and never waits for the database.
 */
@NullMarked
package dev.quorate.server.shared.log;

import org.jspecify.annotations.NullMarked;
