/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Callers and their permissions: logins, tokens, and the checks before a request is served.
 *
 * <p>Starting point: {@link dev.quorate.server.access.Access}. The rules themselves are in {@code dev.quorate.auth}.
 */
@NullMarked
package dev.quorate.server.access;

import org.jspecify.annotations.NullMarked;
