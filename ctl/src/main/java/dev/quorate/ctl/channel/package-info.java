/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The channel of the command line. It exists because a command must start quickly: it loads no library, only HTTP/2
 * frames and the TLS of the JDK.
 *
 * <p>Starting point: {@link dev.quorate.ctl.channel.ChannelFactory}.
 *
 * <p>Source: RFC 9113 (HTTP/2), RFC 7541 (HPACK), and gRPC over HTTP/2.
 */
@NullMarked
package dev.quorate.ctl.channel;

import org.jspecify.annotations.NullMarked;
