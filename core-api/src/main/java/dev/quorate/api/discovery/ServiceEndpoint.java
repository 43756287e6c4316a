/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.discovery;

import org.apiguardian.api.API;

/**
 * Address at which a member serves clients, with the preferences of a DNS SRV record. Immutable.
 *
 * <p>Source: RFC 2782.
 *
 * @param scheme {@code http} or {@code https}
 * @param host host name or IP address; IPv6 without brackets
 * @param port TCP port
 * @param priority endpoints with the lowest number are used as long as one of them can be reached
 * @param weight share of the connections among endpoints of the same priority; 0 without a preference
 */
@API(status = API.Status.STABLE)
public record ServiceEndpoint(String scheme, String host, int port, int priority, int weight) {
    /**
     * Returns host and port.
     *
     * @return such as {@code 10.0.0.1:2379} or {@code [::1]:2379}
     */
    public String address() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }

    /**
     * Returns the URL.
     *
     * @return such as {@code https://etcd1.example.com:2379}
     */
    public String url() {
        return scheme + "://" + address();
    }
}
