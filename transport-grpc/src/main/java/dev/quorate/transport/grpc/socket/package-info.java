/* SPDX-License-Identifier: Apache-2.0 */
/** Uses of Netty's sockets that do not concern gRPC: options of connections, and the notification of systemd. */
@NullMarked
package dev.quorate.transport.grpc.socket;

import org.jspecify.annotations.NullMarked;
