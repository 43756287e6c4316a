/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Services that add a prefix to the keys of requests and remove it from responses.
 *
 * <p>Starting point: {@link dev.quorate.namespace.Namespace}.
 */
@NullMarked
package dev.quorate.namespace;

import org.jspecify.annotations.NullMarked;
