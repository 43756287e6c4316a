/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import org.apiguardian.api.API;

/**
 * Options of the services of a proxy. Immutable.
 *
 * @param namespace prefix that is added to the keys of clients; may be empty
 * @param leasingPrefix prefix of the keys by which proxies claim the keys that they cache; empty to claim none
 * @param ordered whether a client never reads an older revision than before
 * @param address address of the proxy that member lists contain; empty to list the members
 * @param hostName name of the proxy in member lists
 * @param registryPrefix prefix of the keys in which proxies are registered; empty to register none
 * @param registryTtlSeconds time after which the entry of a failed proxy disappears
 */
@API(status = API.Status.INTERNAL)
public record ServiceOptions(
        String namespace,
        String leasingPrefix,
        boolean ordered,
        String address,
        String hostName,
        String registryPrefix,
        int registryTtlSeconds) {}
