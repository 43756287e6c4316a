/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/**
 * Services of a proxy, which passes requests on to the members of a cluster. Its {@link #health} is that of the
 * cluster. HTTP endpoints serve the pages of a proxy for these services. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public interface ProxyServices extends Services {
    /**
     * Checks that the proxy itself serves reads and watches.
     *
     * @return empty if it does; otherwise the reason with the text of etcd
     */
    CompletableFuture<String> proxyHealth();

    /**
     * Reads the metrics of a member.
     *
     * @return its page {@code /metrics}; fails if the member cannot be reached
     */
    CompletableFuture<String> memberMetrics();
}
