/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The status that gRPC gives to each way in which a server or a proxy ends a call. */
final class Statuses {
    private Statuses() {}

    static EtcdException ofReset(int error) {
        StatusCode code = switch (error) {
            case 7 -> StatusCode.UNAVAILABLE; // REFUSED_STREAM
            case 8 -> StatusCode.CANCELED;
            case 11 -> StatusCode.RESOURCE_EXHAUSTED; // ENHANCE_YOUR_CALM
            case 12 -> StatusCode.PERMISSION_DENIED; // INADEQUATE_SECURITY
            default -> StatusCode.INTERNAL;
        };
        return new EtcdException(code, "stream terminated by RST_STREAM with error code: " + error);
    }

    /** Returns the status of a response that is not one of gRPC. */
    static EtcdException ofHttp(String status) {
        StatusCode code = switch (status) {
            case "400", "431" -> StatusCode.INTERNAL;
            case "401" -> StatusCode.UNAUTHENTICATED;
            case "403" -> StatusCode.PERMISSION_DENIED;
            case "404" -> StatusCode.UNIMPLEMENTED;
            case "429", "502", "503", "504" -> StatusCode.UNAVAILABLE;
            default -> StatusCode.UNKNOWN;
        };
        return new EtcdException(code, "unexpected HTTP status code received from server: " + status);
    }

    /** Returns null for success. */
    static @Nullable EtcdException ofTrailers(Map<String, String> trailers) {
        String status = trailers.getOrDefault("grpc-status", "2");
        if (status.equals("0")) {
            return null;
        }
        StatusCode code = StatusCode.UNKNOWN;
        for (StatusCode each : StatusCode.values()) {
            if (String.valueOf(each.ordinal()).equals(status)) {
                code = each;
            }
        }
        return new EtcdException(code, unescaped(trailers.getOrDefault("grpc-message", "")));
    }

    /** gRPC forbids dropping a status because of an invalid escape. */
    private static String unescaped(String message) {
        try {
            return message.indexOf('%') < 0
                    ? message
                    : URLDecoder.decode(message.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return message;
        }
    }
}
