/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Result of a request, or a change that a watcher receives. Immutable.
 *
 * @param action kind of the event
 * @param node the node after the change
 * @param prevNode the node before the change; null if it did not exist, and for reads
 * @param index revision of the store
 */
@API(status = API.Status.INTERNAL)
public record KeyEvent(Action action, Node node, @Nullable Node prevNode, long index) {}
