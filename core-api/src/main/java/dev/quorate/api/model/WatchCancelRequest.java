/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Request to cancel a watcher. */
@API(status = API.Status.STABLE)
public record WatchCancelRequest(long watchId) implements WatchRequest {}
