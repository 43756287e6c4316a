/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Type of an {@link Event}. */
@API(status = API.Status.STABLE)
public enum EventType {
    /** A value was stored. */
    PUT,
    /** The key was deleted. */
    DELETE
}
