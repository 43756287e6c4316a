/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Type of an alarm. */
@API(status = API.Status.STABLE)
public enum AlarmType {
    /** No alarm; selects all types when listing. */
    NONE,
    /** The storage has reached its quota. */
    NOSPACE,
    /** The data of the member differs from that of other members. */
    CORRUPT,
    /** Unknown number on the wire. */
    UNRECOGNIZED
}
