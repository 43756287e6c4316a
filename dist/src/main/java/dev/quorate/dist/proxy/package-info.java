/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The commands {@code gateway} and {@code grpc-proxy}: their flags and their start.
 *
 * <p>Starting points: {@link dev.quorate.dist.proxy.ProxyCommands}.
 */
@NullMarked
package dev.quorate.dist.proxy;

import org.jspecify.annotations.NullMarked;
