/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import dev.quorate.api.transport.HttpSettings;
import dev.quorate.transport.http.route.Page;
import io.netty.util.NetUtil;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which origins and host names may be used by requests.
 *
 * <p>Source: etcd v3.7.1, {@code server/embed/serve.go} and {@code server/etcdserver/server_access_control.go}.
 *
 * @param origins accepted origins besides the server's own; {@code *} stands for all
 * @param hosts accepted host names of requests without TLS; {@code *} stands for all, and none for the default
 * @param advertised the hosts of the advertised URLs, in lower case
 */
record AccessRules(Set<String> origins, Set<String> hosts, Set<String> advertised) {
    /** No flag applies to the metrics ports. */
    static final AccessRules OF_METRICS_PORT = new AccessRules(Set.of(), Set.of(), Set.of());

    private static final int FORBIDDEN = 403;
    private static final int MISDIRECTED_REQUEST = 421;

    /** Public DNS serves none of these names. Containers reach their host by one such as host.docker.internal. */
    private static final Pattern LOCAL_NAME = Pattern.compile("(?i)((.+\\.)?localhost|host\\.\\w+\\.internal)\\.?");

    /** The v2 API, the console, and each escaped spelling of them. Probes and scrapers use other paths. */
    private static final Pattern BROWSED_PATH = Pattern.compile("/(v2/|console|[^/]*%)");

    static AccessRules of(HttpSettings settings, List<String> advertiseUrls) {
        return new AccessRules(
                settings.origins(),
                settings.hosts(),
                advertiseUrls.stream()
                        .map(url -> nameOf(url.replaceFirst(".*://", "")).toLowerCase(Locale.ROOT))
                        .collect(Collectors.toSet()));
    }

    /**
     * Returns the origin whose pages may read the response.
     *
     * @param origin origin of the page that sends the request; null if there is none
     * @return {@code *} for all; null for none
     */
    @Nullable
    String allowedOrigin(@Nullable String origin) {
        if (origins.contains("*")) {
            return "*";
        }
        return origin != null && (origins.contains(origin) || origins.contains(withPort(origin))) ? origin : null;
    }

    /** Browsers omit the default port, but {@code --cors} requires one. */
    private static String withPort(String origin) {
        return origin.matches(".*:\\d+") ? origin : origin + (origin.startsWith("https:") ? ":443" : ":80");
    }

    /**
     * Checks the host and the origin of a request.
     *
     * @param host value of the Host header
     * @param path path of the request, not yet decoded
     * @param loopback whether the port is a client port on loopback. Other ports are also called by service names
     * @return the response that refuses the request; null if it is accepted
     */
    @Nullable
    Page refusal(
            String host, String path, Function<String, @Nullable String> headers, boolean secure, boolean loopback) {
        String name = nameOf(host);
        String origin = headers.apply("Origin");
        if (!secure && !hosts.isEmpty() && !hosts.contains("*") && !hosts.contains(name)) {
            return notListed(name);
        } else if ("same-origin".equals(headers.apply("Sec-Fetch-Site"))
                || (origin == null && "navigate".equals(headers.apply("Sec-Fetch-Mode")))) {
            return null; // browsers send these only to localhost or over TLS, so never after a DNS rebinding
        } else if (!secure
                && hosts.isEmpty()
                && (loopback || origin != null || isBrowsed(path, headers))
                && !isOwn(name)) {
            String names = Stream.concat(
                            Stream.of(name, "localhost", "127.0.0.1"),
                            advertised.stream().sorted())
                    .distinct()
                    .collect(Collectors.joining(","));
            return Page.error(
                    MISDIRECTED_REQUEST,
                    "the host " + name + " is not an IP address, localhost or an"
                            + " advertised host, so this may be a DNS rebinding attack. To allow it on the client ports, set"
                            + " --host-whitelist to all names and addresses that clients use, such as"
                            + " --host-whitelist=" + names);
        }
        boolean own = ("https://" + host).equalsIgnoreCase(origin)
                || (!secure && ("http://" + host).equalsIgnoreCase(origin));
        if (origin == null || own || allowedOrigin(origin) != null) {
            return null;
        }
        String remedy = origin.startsWith("http")
                ? "To let it call a client port, set --cors=" + withPort(origin)
                : "Serve it over HTTP, and list its origin in --cors. Every web page can call a client port with --cors='*'";
        return Page.error(
                FORBIDDEN, "the request comes from another web page, which may call no metrics port. " + remedy);
    }

    /** A page's GET to its own origin has no Origin header. PowerShell is a v2 client with a browser's User-Agent. */
    private static boolean isBrowsed(String path, Function<String, @Nullable String> headers) {
        String agent = headers.apply("User-Agent");
        return agent != null
                && agent.startsWith("Mozilla/")
                && !agent.contains("PowerShell/")
                && BROWSED_PATH.matcher(path).lookingAt();
    }

    private boolean isOwn(String name) {
        return name.isEmpty()
                || LOCAL_NAME.matcher(name).matches()
                || advertised.contains(name.toLowerCase(Locale.ROOT))
                || NetUtil.isValidIpV4Address(name)
                || NetUtil.isValidIpV6Address(name);
    }

    private static Page notListed(String name) {
        return Page.error(MISDIRECTED_REQUEST, """

            etcd received your request, but the Host header was unrecognized.

            To fix this, choose one of the following options:
            - Enable TLS, then any HTTPS request will be allowed.
            - Add the hostname you want to use to the whitelist in settings.
              - e.g. etcd --host-whitelist "%s"

            This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).
            """.replace("%s", name));
    }

    /** Removes the port. Like Go, leaves a value without a port as it is, with the brackets of an IPv6 address. */
    private static String nameOf(String host) {
        int colon = host.lastIndexOf(':');
        if (host.startsWith("[") && colon > 0 && host.charAt(colon - 1) == ']') {
            return host.substring(1, colon - 1);
        }
        return colon < 0 || host.indexOf(':') < colon ? host : host.substring(0, colon);
    }
}
