/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.session;

import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.client.SrvLookup;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.text.Quoted;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Endpoints from DNS: the SRV records of {@code _etcd-client-ssl._tcp} and {@code _etcd-client._tcp}. */
final class SrvRecords {
    private SrvRecords() {}

    static List<String> endpoints(String domain, String suffix, boolean insecure, Console console) {
        List<String> endpoints = new ArrayList<>();
        String behind = suffix.isEmpty() ? "" : "-" + suffix;
        String problems = lookUp("_etcd-client-ssl" + behind + "._tcp." + domain, "https", endpoints);
        List<String> open = new ArrayList<>();
        String more = lookUp("_etcd-client" + behind + "._tcp." + domain, "http", open);
        if (!problems.isEmpty() && !more.isEmpty()) {
            throw new ExitException(ExitException.FAILED, "dns lookup errors: " + problems + " and " + more);
        }
        for (String endpoint : open) {
            if (insecure) {
                endpoints.add(endpoint);
            } else {
                console.err().println("ignoring discovered insecure endpoint " + Quoted.of(endpoint));
            }
        }
        return endpoints;
    }

    /** Adds the endpoints that a name has. Returns the problem, or an empty text. */
    private static String lookUp(String name, String scheme, List<String> endpoints) {
        try {
            SrvLookup.ofPlatform().endpoints(name, scheme).forEach(endpoint -> endpoints.add(endpoint.url()));
            return "";
        } catch (IOException e) {
            return FailureText.of(e);
        }
    }
}
