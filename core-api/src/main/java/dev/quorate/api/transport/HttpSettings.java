/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.transport;

import java.util.List;
import java.util.Set;
import org.apiguardian.api.API;

/**
 * Settings of the HTTP side of the client ports. Immutable.
 *
 * @param urls URLs to listen on for HTTP without gRPC. If there are any, the other client URLs serve only gRPC
 * @param origins other origins whose pages may send requests (CORS); {@code *} stands for all
 * @param hosts host names, without ports, that requests without TLS may use; {@code *} stands for all. If it is empty,
 *     requests of web pages and those to a port on loopback may use only IP addresses, {@code localhost} and advertised
 *     hosts, which prevents DNS rebinding attacks
 * @param gateway whether to serve the v3 API as JSON
 * @param v2 whether to serve the v2 API and the discovery service
 * @param console whether to serve the console at {@code /console}. It needs the gateway
 */
@API(status = API.Status.STABLE)
public record HttpSettings(
        List<String> urls, Set<String> origins, Set<String> hosts, boolean gateway, boolean v2, boolean console) {
    /** The gateway, closed to other web pages. */
    public static final HttpSettings DEFAULTS = new HttpSettings(List.of(), Set.of(), Set.of(), true, false);

    /** Copies the collections. */
    public HttpSettings {
        urls = List.copyOf(urls);
        origins = Set.copyOf(origins);
        hosts = Set.copyOf(hosts);
    }

    /**
     * Creates settings without the console.
     *
     * @param urls see {@link #urls}
     * @param origins see {@link #origins}
     * @param hosts see {@link #hosts}
     * @param gateway see {@link #gateway}
     * @param v2 see {@link #v2}
     */
    public HttpSettings(List<String> urls, Set<String> origins, Set<String> hosts, boolean gateway, boolean v2) {
        this(urls, origins, hosts, gateway, v2, false);
    }

    /**
     * Returns a copy with another value of {@link #urls}.
     *
     * @param value URLs to listen on for HTTP without gRPC
     */
    public HttpSettings withUrls(List<String> value) {
        return new HttpSettings(value, origins, hosts, gateway, v2, console);
    }

    /**
     * Returns a copy with another value of {@link #console}.
     *
     * @param value whether to serve the console
     */
    public HttpSettings withConsole(boolean value) {
        return new HttpSettings(urls, origins, hosts, gateway, v2, value);
    }
}
