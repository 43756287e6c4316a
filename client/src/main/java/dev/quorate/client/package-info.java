/* SPDX-License-Identifier: Apache-2.0 */
/**
 * The services of a remote cluster: choice of endpoints, retries, login, watches that resume and lease renewal.
 *
 * <p>Starting point: {@link dev.quorate.client.RemoteServices}. The rules for repeated calls are in {@code Exchange}.
 *
 * <p>The command line starts through this package, so it uses no logging, no gRPC library and few lambdas.
 */
@NullMarked
package dev.quorate.client;

import org.jspecify.annotations.NullMarked;
