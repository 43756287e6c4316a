/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Action of a {@link DowngradeRequest}. */
@API(status = API.Status.STABLE)
public enum DowngradeAction {
    /** Check whether the downgrade is possible. */
    VALIDATE,
    /** Start the downgrade. */
    ENABLE,
    /** Cancel the downgrade. */
    CANCEL,
    /** Unknown number on the wire. */
    UNRECOGNIZED
}
