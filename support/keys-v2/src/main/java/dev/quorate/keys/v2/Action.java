/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import org.apiguardian.api.API;

/** Kind of an event. */
@API(status = API.Status.INTERNAL)
public enum Action {
    /** The node was read. */
    GET("get"),
    /** A value or directory was stored, whether or not the node existed. */
    SET("set"),
    /** The node was created. */
    CREATE("create"),
    /** An existing node was changed. */
    UPDATE("update"),
    /** The node was deleted. */
    DELETE("delete"),
    /** The value was replaced after a comparison. */
    COMPARE_AND_SWAP("compareAndSwap"),
    /** The node was deleted after a comparison. */
    COMPARE_AND_DELETE("compareAndDelete"),
    /** The node was deleted because its TTL has passed. */
    EXPIRE("expire");

    private final String text;

    Action(String text) {
        this.text = text;
    }

    /**
     * Returns the name of the action in responses.
     *
     * @return such as {@code compareAndSwap}
     */
    public String text() {
        return text;
    }

    boolean isDeletion() {
        return this == DELETE || this == COMPARE_AND_DELETE || this == EXPIRE;
    }
}
