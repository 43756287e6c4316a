/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import org.apiguardian.api.API;

/** Errors of the key space. Source: etcd v3.4.23, {@code etcdserver/api/v2error/error.go}. */
@API(status = API.Status.INTERNAL)
public enum KeyError {
    /** The node does not exist. */
    KEY_NOT_FOUND(100, "Key not found"),
    /** The node has another value or index than required. */
    COMPARE_FAILED(101, "Compare failed"),
    /** The node is a directory. */
    NOT_A_FILE(102, "Not a file"),
    /** A node on the path is a file. */
    NOT_A_DIRECTORY(104, "Not a directory"),
    /** The node exists already. */
    KEY_EXISTS(105, "Key already exists"),
    /** The root cannot be changed. */
    ROOT_IS_READ_ONLY(107, "Root is read only"),
    /** The directory has children. */
    DIRECTORY_NOT_EMPTY(108, "Directory not empty"),
    /** The path or the listing is too large. etcd has no such limits, so the code is that of a bad parameter. */
    BEYOND_LIMIT(209, "Invalid field"),
    /** The requested events are compacted. */
    HISTORY_CLEARED(401, "The event in requested index is outdated and cleared");

    private final int code;
    private final String message;

    KeyError(int code, String message) {
        this.code = code;
        this.message = message;
    }

    /** Returns the error code that clients know. */
    public int code() {
        return code;
    }

    /** Returns the text of the error. */
    public String message() {
        return message;
    }
}
