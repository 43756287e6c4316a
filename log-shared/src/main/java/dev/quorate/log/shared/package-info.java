/* SPDX-License-Identifier: Apache-2.0 */
/**
 * A member whose log is in a database that several instances share. This package connects that log to the state, the
 * leases and the member list.
 */
@NullMarked
package dev.quorate.log.shared;

import org.jspecify.annotations.NullMarked;
