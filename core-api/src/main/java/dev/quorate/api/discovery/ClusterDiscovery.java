/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.discovery;

import java.io.IOException;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Finds the members of a new cluster. Found by {@link java.util.ServiceLoader} when the configuration of a member
 * without a log asks for it. Methods block.
 */
@API(status = API.Status.STABLE)
public interface ClusterDiscovery {
    /**
     * Registers this member with a discovery service, and waits without a time limit until all members have done so.
     *
     * @param settings has a URL or endpoints
     * @param memberId id of this member, unsigned
     * @param self this member as in {@code --initial-cluster}, such as {@code a=http://10.0.0.1:2380}
     * @return the cluster in the same form
     * @throws IOException if the cluster is full or the registration is invalid; the message is that of etcd
     */
    String join(DiscoverySettings settings, long memberId, String self) throws IOException;

    /**
     * Reads the members from DNS.
     *
     * @param settings has a domain
     * @param peerUrls URLs that this member advertises; the record with the same address gets its name
     * @return the cluster as in {@code --initial-cluster}
     * @throws IOException if there are no records; the message is that of etcd
     */
    String lookUp(DiscoverySettings settings, String name, List<String> peerUrls) throws IOException;

    /**
     * Reads the endpoints for clients of a cluster from DNS.
     *
     * @param domain domain with the SRV records {@code _etcd-client-ssl._tcp} or {@code _etcd-client._tcp}
     * @param service suffix of the service name in the records; empty for none
     * @return at least one endpoint, those with TLS first
     * @throws IOException if there are no records; the message is that of etcd
     */
    List<ServiceEndpoint> clientEndpoints(String domain, String service) throws IOException;
}
