/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import java.util.Map;
import org.apiguardian.api.API;

/** An API over HTTP, such as the status pages. Each route set has a package of its own. */
@FunctionalInterface
@API(status = API.Status.INTERNAL)
public interface RouteSet {
    /**
     * Returns the routes. Called once, when the server starts.
     *
     * @return handlers by path. A path that ends with a slash stands for all paths below it; the longest one that
     *     matches a request wins
     */
    Map<String, Handler> routes();
}
