/* SPDX-License-Identifier: Apache-2.0 */
/** Socket options of Netty that the client ports, the peer transport and the proxies share. */
@NullMarked
package dev.quorate.transport.grpc.socket;

import org.jspecify.annotations.NullMarked;
