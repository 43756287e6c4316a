/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Callers and their permissions: logins, tokens, and the checks before a request is served.
 *
 * <p>Starting point: {@link dev.quorate.member.access.Access}. The rules themselves are in {@code dev.quorate.auth}.
 */
@NullMarked
package dev.quorate.member.access;

import org.jspecify.annotations.NullMarked;
