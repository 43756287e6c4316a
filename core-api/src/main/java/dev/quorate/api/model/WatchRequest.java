/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Message that a client sends on a watch stream. */
@API(status = API.Status.STABLE)
public sealed interface WatchRequest permits WatchCreateRequest, WatchCancelRequest, WatchProgressRequest {}
