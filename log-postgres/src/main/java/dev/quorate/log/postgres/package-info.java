/* SPDX-License-Identifier: Apache-2.0 */
/** The log of a store in PostgreSQL. Starting point: {@link dev.quorate.log.postgres.PostgresDatabase}. */
@NullMarked
package dev.quorate.log.postgres;

import org.jspecify.annotations.NullMarked;
