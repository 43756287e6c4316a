/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.discovery;

import dev.quorate.api.discovery.ServiceEndpoint;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.client.dns.SrvLookup;
import dev.quorate.logging.Logs;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;

/**
 * Members from DNS: the SRV records {@code _etcd-server-ssl._tcp} and {@code _etcd-server._tcp} of a domain.
 *
 * @param service suffix of the service name; empty for none
 */
record ServerRecords(String domain, String service, String name) {
    private static final Logger LOG = Logs.of(ServerRecords.class);

    /** Returns the members as in {@code --initial-cluster}. */
    String cluster(List<String> peerUrls) throws IOException {
        List<String> members = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (String scheme : List.of("https", "http")) {
            String names = SrvLookup.service("server", scheme, service);
            try {
                members.addAll(members(scheme, names, peerUrls));
            } catch (IOException e) {
                problems.add("error querying DNS SRV records for " + names + " " + e.getMessage());
            }
        }
        if (members.isEmpty()) {
            throw new IOException(String.join("\n", problems));
        }
        members.forEach(
                member -> LOG.atInfo().addKeyValue("node", member).log("got bootstrap from DNS for etcd-server"));
        if (members.stream().noneMatch(member -> member.startsWith(name + "="))) {
            throw new IOException("cannot find local etcd member \"" + name + "\" in SRV records");
        }
        return String.join(",", members);
    }

    private List<String> members(String scheme, String names, List<String> peerUrls) throws IOException {
        Map<String, String> own = new HashMap<>();
        for (String url : peerUrls) {
            MemberUrl parsed = MemberUrl.parse(url);
            own.put(address(parsed.host(), parsed.port()), parsed.scheme());
        }
        List<String> members = new ArrayList<>();
        String problem = "no such host";
        int others = 0;
        for (ServiceEndpoint record : SrvLookup.ofPlatform().endpoints(names + "._tcp." + domain, scheme)) {
            String host = record.host();
            String ownScheme;
            try {
                ownScheme = own.get(address(host, record.port()));
            } catch (UnknownHostException e) {
                problem = "lookup " + host + ": no such host";
                continue;
            }
            String url = record.url();
            if (ownScheme != null && !ownScheme.equals(scheme)) {
                problem = "bootstrap at " + url + " from DNS for " + names.substring(1)
                        + " has scheme mismatch with expected peer " + ownScheme;
            } else {
                members.add((ownScheme == null ? String.valueOf(others++) : name) + "=" + url);
            }
        }
        if (members.isEmpty()) {
            throw new IOException(problem);
        }
        return members;
    }

    private static String address(String host, int port) throws UnknownHostException {
        return InetAddress.getByName(host).getHostAddress() + ":" + port;
    }
}
