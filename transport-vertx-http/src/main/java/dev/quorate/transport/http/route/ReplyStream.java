/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apiguardian.api.API;

/**
 * A reply of unknown length. Status and headers are sent at once, then each piece of the body as soon as it exists.
 *
 * @param status HTTP status code
 * @param headers values by name, in the order in which they are sent
 * @param body source of the pieces; closed when it has ended, and when the client disconnects
 */
@API(status = API.Status.INTERNAL)
public record ReplyStream(int status, Map<String, String> headers, Body body) implements Reply {
    /** Copies the headers. */
    public ReplyStream {
        headers = Collections.unmodifiableMap(new LinkedHashMap<>(headers));
    }
}
