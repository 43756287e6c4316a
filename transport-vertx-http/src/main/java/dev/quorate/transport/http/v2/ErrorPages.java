/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.text.JsonWriter;
import dev.quorate.transport.http.route.Page;
import java.util.Map;

/** Errors of the paths other than {@code /v2/keys}. */
final class ErrorPages {
    private static final int UNAUTHORIZED = 401;
    private static final int INTERNAL_ERROR = 500;

    private ErrorPages() {}

    static Page message(int status, String message) {
        String body = "{\"message\":" + JsonWriter.quote(message) + "}";
        return new Page(status, Map.of(Page.TYPE, "application/json"), Bytes.utf8(body));
    }

    /** As in etcd, clients do not receive the text of unexpected errors. */
    static Page of(Throwable failure) {
        if (!(failure instanceof EtcdException known)) {
            throw new IllegalStateException("a request failed", failure);
        }
        return isDenied(known)
                ? message(UNAUTHORIZED, "Insufficient credentials")
                : message(INTERNAL_ERROR, "Internal Server Error");
    }

    /** Returns whether a request needs another user. v2 clients have only one error for it. */
    static boolean isDenied(EtcdException failure) {
        return failure.code() == StatusCode.PERMISSION_DENIED
                || failure.code() == StatusCode.UNAUTHENTICATED
                || failure.is(EtcdError.USER_EMPTY)
                || failure.is(EtcdError.AUTH_FAILED);
    }
}
