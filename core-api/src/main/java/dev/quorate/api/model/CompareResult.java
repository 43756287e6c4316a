/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Required result of a {@link Compare}. */
@API(status = API.Status.STABLE)
public enum CompareResult {
    /** The stored property equals the operand. */
    EQUAL,
    /** The stored property is greater. */
    GREATER,
    /** The stored property is less. */
    LESS,
    /** The stored property differs. */
    NOT_EQUAL,
    /** Unknown number on the wire; such a condition always holds, as in etcd. */
    UNRECOGNIZED
}
