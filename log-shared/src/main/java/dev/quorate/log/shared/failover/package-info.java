/* SPDX-License-Identifier: Apache-2.0 */
/** What an instance remembers of failovers: the servers that were replaced, and the rows that were lost. */
@NullMarked
package dev.quorate.log.shared.failover;

import org.jspecify.annotations.NullMarked;
