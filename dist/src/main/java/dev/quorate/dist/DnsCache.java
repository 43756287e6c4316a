/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import java.security.Security;

/** The JDK's cache of host names. It ignores TTLs, and by default keeps addresses for 30 s and failures for 10 s. */
final class DnsCache {
    private static final String SECONDS = "2";
    private static final String NEGATIVE_TTL = "networkaddress.cache.negative.ttl";

    private DnsCache() {}

    /** Shortens the times that the user has not set. Has no effect after the first lookup of the process. */
    static void shorten() {
        // The JDK reads these system properties only where the security properties are unset.
        System.getProperties().putIfAbsent("sun.net.inetaddr.ttl", SECONDS);
        if ("10".equals(Security.getProperty(NEGATIVE_TTL))) { // as in the file java.security of every JDK
            Security.setProperty(NEGATIVE_TTL, System.getProperty("sun.net.inetaddr.negative.ttl", SECONDS));
        }
    }
}
