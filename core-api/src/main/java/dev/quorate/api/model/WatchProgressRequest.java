/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Request for a progress notification of all watchers of the stream. */
@API(status = API.Status.STABLE)
public record WatchProgressRequest() implements WatchRequest {}
