/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The commands {@code gateway} and {@code grpc-proxy}: their flags and their start.
 *
 * <p>Starting points: {@link dev.quorate.tests.proxy.ProxyCommands}.
 */
@NullMarked
package dev.quorate.tests.proxy;

import org.jspecify.annotations.NullMarked;
