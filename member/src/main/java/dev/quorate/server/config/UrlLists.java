/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import dev.quorate.api.url.MemberUrl;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/**
 * Compares lists of advertised URLs.
 *
 * <p>Source: etcd v3.7.1, {@code pkg/netutil/netutil.go}.
 */
@API(status = API.Status.INTERNAL)
public final class UrlLists {
    private UrlLists() {}

    /**
     * Compares two lists of URLs after resolving host names.
     *
     * @return the difference; empty if the lists are equal
     */
    public static Optional<String> difference(List<String> some, List<String> others) {
        if (some.size() != others.size()) {
            return Optional.of("len(" + quoted(some) + ") != len(" + quoted(others) + ")");
        }
        List<String> first = some.stream().sorted().toList();
        List<String> second = others.stream().sorted().toList();
        if (first.equals(second)) {
            return Optional.empty();
        }
        try {
            first = resolved(first);
            second = resolved(second);
        } catch (UnknownHostException e) {
            return Optional.of("failed to resolve " + e.getMessage());
        }
        for (int i = 0; i < first.size(); i++) {
            if (!first.get(i).equals(second.get(i))) {
                return Optional.of("resolved urls: \"" + first.get(i) + "\" != \"" + second.get(i) + "\"");
            }
        }
        return Optional.empty();
    }

    private static String quoted(List<String> urls) {
        return urls.stream().map(url -> "\"" + url + "\"").collect(Collectors.joining(" ", "[", "]"));
    }

    /** Replaces host names by addresses. As in etcd, localhost is not resolved. */
    private static List<String> resolved(List<String> urls) throws UnknownHostException {
        String[] resolved = urls.toArray(String[]::new);
        for (int i = 0; i < resolved.length; i++) {
            MemberUrl url = MemberUrl.parse(resolved[i]);
            if (!url.isUnix() && !url.host().equals("localhost")) {
                String address = InetAddress.getByName(url.host()).getHostAddress();
                String shown = address.contains(":") ? "[" + address + "]" : address;
                resolved[i] = url.scheme() + "://" + shown + ":" + url.port();
            }
        }
        return List.of(resolved).stream().sorted().toList();
    }
}
