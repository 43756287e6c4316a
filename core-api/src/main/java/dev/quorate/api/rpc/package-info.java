/* SPDX-License-Identifier: Apache-2.0 */
/** One typed constant for each RPC of the v3 API, for servers and clients alike. */
@NullMarked
package dev.quorate.api.rpc;

import org.jspecify.annotations.NullMarked;
