/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.url;

import java.util.List;
import java.util.regex.Pattern;
import org.apiguardian.api.API;

/** Recognizes IP addresses without asking a name server, as Go's {@code net.ParseIP} does. */
@API(status = API.Status.INTERNAL)
public final class IpAddresses {
    private static final Pattern IPV4 = Pattern.compile("((25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])(\\.(?!$)|$)){4}");
    private static final Pattern GROUP = Pattern.compile("[0-9a-fA-F]{1,4}");
    private static final int GROUPS = 8;

    private IpAddresses() {}

    /**
     * Returns whether a host is an IP address.
     *
     * @param host a name or an address, IPv6 without brackets
     * @return false for an address with a zone, too
     */
    public static boolean isIpAddress(String host) {
        return IPV4.matcher(host).matches() || isIpv6(host);
    }

    /** Checks the host between the brackets of a URL: an IPv6 address, with or without a zone. */
    static void checkBracketed(String host) {
        if (IPV4.matcher(host).matches()) {
            throw new IllegalArgumentException("invalid IP-literal");
        }
        int zone = host.indexOf('%');
        boolean emptyZone = zone == host.length() - 1;
        if (emptyZone || !isIpv6(zone < 0 ? host : host.substring(0, zone))) {
            throw new IllegalArgumentException("invalid host: ParseAddr(\"" + host + "\"): unable to parse IP");
        }
    }

    private static boolean isIpv6(String text) {
        int gap = text.indexOf("::");
        if (gap < 0) {
            return groups(text, true) == GROUPS;
        }
        int before = gap == 0 ? 0 : groups(text.substring(0, gap), false);
        String rest = text.substring(gap + 2);
        int after = rest.isEmpty() ? 0 : groups(rest, true);
        return before >= 0 && after >= 0 && before + after < GROUPS;
    }

    /**
     * Counts groups of 16 bits, an IPv4 address at the end as two. Returns a large negative number if a group is
     * malformed.
     */
    private static int groups(String text, boolean atEnd) {
        List<String> parts = List.of(text.split(":", -1));
        int count = 0;
        for (int i = 0; i < parts.size(); i++) {
            if (GROUP.matcher(parts.get(i)).matches()) {
                count++;
            } else if (atEnd
                    && i == parts.size() - 1
                    && IPV4.matcher(parts.get(i)).matches()) {
                count += 2;
            } else {
                return -GROUPS;
            }
        }
        return count;
    }
}
