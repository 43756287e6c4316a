/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import java.util.Map;
import org.apiguardian.api.API;

/** Reply to a request. The server adds the headers that all replies share. */
@API(status = API.Status.INTERNAL)
public sealed interface Reply permits Page, ReplyStream {
    /**
     * Returns the HTTP status code.
     *
     * @return such as 200
     */
    int status();

    /**
     * Returns the headers of this reply.
     *
     * @return values by name, in the order in which they are sent
     */
    Map<String, String> headers();
}
