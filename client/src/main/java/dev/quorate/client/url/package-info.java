/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Opens the {@code http} and {@code https} URLs of the Java API.
 *
 * <p>Starting point: {@link dev.quorate.client.url.RemoteProvider}.
 */
@NullMarked
package dev.quorate.client.url;

import org.jspecify.annotations.NullMarked;
