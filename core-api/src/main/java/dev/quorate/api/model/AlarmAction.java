/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Action of an {@link AlarmRequest}. */
@API(status = API.Status.STABLE)
public enum AlarmAction {
    /** List alarms. */
    GET,
    /** Raise an alarm. */
    ACTIVATE,
    /** Clear an alarm. */
    DEACTIVATE,
    /** Unknown number on the wire. */
    UNRECOGNIZED
}
