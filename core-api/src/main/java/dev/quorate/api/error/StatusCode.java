/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.error;

import org.apiguardian.api.API;

/** Status codes of gRPC. {@link #ordinal()} is the number on the wire. */
@API(status = API.Status.STABLE)
public enum StatusCode {
    /** The call has succeeded. */
    OK,
    /** The caller has cancelled the call. */
    CANCELED,
    /** The error has no other code. */
    UNKNOWN,
    /** The request is invalid, whatever the state of the server. */
    INVALID_ARGUMENT,
    /** The deadline passed before the call finished. A write may have taken effect. */
    DEADLINE_EXCEEDED,
    /** The requested entity does not exist. */
    NOT_FOUND,
    /** The entity to create exists. */
    ALREADY_EXISTS,
    /** The caller lacks a permission. */
    PERMISSION_DENIED,
    /** A quota or a limit is exceeded. */
    RESOURCE_EXHAUSTED,
    /** The request is not allowed in the current state. */
    FAILED_PRECONDITION,
    /** The call was aborted because of a conflict. */
    ABORTED,
    /** A value, such as a revision, is outside the valid range. */
    OUT_OF_RANGE,
    /** The server does not implement the method. */
    UNIMPLEMENTED,
    /** The server has failed internally. */
    INTERNAL,
    /** The server cannot serve the call now. A write may have taken effect. */
    UNAVAILABLE,
    /** Data is lost or corrupt. */
    DATA_LOSS,
    /** The caller has no valid credentials. */
    UNAUTHENTICATED
}
