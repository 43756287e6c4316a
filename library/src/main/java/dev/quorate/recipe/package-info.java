/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Locks and elections. They only use the public services for keys, watches and leases, so a client could implement them
 * in the same way.
 *
 * <p>Starting point: {@link dev.quorate.recipe.Recipes}.
 *
 * <p>Source: etcd v3.7.1, {@code client/v3/concurrency}.
 */
@NullMarked
package dev.quorate.recipe;

import org.jspecify.annotations.NullMarked;
