/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The client of the members, as the proxy needs it: on the sockets of a member, and within its memory budget.
 *
 * <p>Starting point: {@link dev.quorate.proxy.cluster.GrpcUpstream}.
 */
@NullMarked
package dev.quorate.proxy.cluster;

import org.jspecify.annotations.NullMarked;
