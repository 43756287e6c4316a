/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The loggers of all modules. Nothing else in this module uses SLF4J; a module that logs depends on it itself.
 *
 * <p>Starting point: {@link dev.quorate.logging.Logs}.
 */
@NullMarked
package dev.quorate.logging;

import org.jspecify.annotations.NullMarked;
