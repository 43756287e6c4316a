/* SPDX-License-Identifier: Apache-2.0 */
/** Endpoints from the SRV records of a domain. */
@NullMarked
package dev.quorate.client.dns;

import org.jspecify.annotations.NullMarked;
