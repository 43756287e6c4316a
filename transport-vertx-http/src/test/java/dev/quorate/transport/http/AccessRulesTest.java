/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.transport.HttpSettings;
import dev.quorate.transport.http.route.Page;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AccessRulesTest {
    private static AccessRules rules(Set<String> origins, Set<String> hosts) {
        return AccessRules.of(
                new HttpSettings(List.of(), origins, hosts, true, false), List.of("http://M1.example:2379"));
    }

    private static @Nullable Page plain(AccessRules rules, String host) {
        return rules.refusal(host, "/", _ -> null, false, false);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        loopback, 127.0.0.1:2379,    ,                          ,            200,
        loopback, [::1],             ,                          ,            200,
        loopback, LOCALHOST:2379,    http://localhost:2379,     ,            200,
        loopback, m1.example:2379,   http://m1.example:2379,    ,            200,
        loopback, 127.0.0.1:2379,    https://page.example,      cross-site,  403, --cors=https://page.example:443
        loopback, localhost:2379,    http://localhost:3000,     same-site,   403, --cors=http://localhost:3000
        loopback, localhost:2379,    null,                      ,            403, --cors=
        loopback, page.example:2379, ,                          ,            421, --host-whitelist=page.example
        loopback, page.example:2379, http://page.example:2379,  ,            421, --host-whitelist=page.example
        loopback, localhost.:2379,   ,                          ,            200,
        loopback, a.Localhost:2379,  ,                          ,            200,
        loopback, host.docker.internal:2379,     ,              ,            200,
        loopback, host.containers.internal:2379, ,              ,            200,
        loopback, localhost.example, ,                          ,            421, --host-whitelist=localhost.example
        loopback, notlocalhost,      ,                          ,            421, --host-whitelist=notlocalhost
        loopback, proxy.example,     https://proxy.example,     same-origin, 200,
        loopback, 127.0.0.1:2379,    https://proxy.example,     same-origin, 200,
        plain,    service:2379,      ,                          ,            200,
        plain,    10.0.0.1:2379,     http://10.0.0.1:2379,      ,            200,
        plain,    page.example:2379, http://page.example:2379,  ,            421, --host-whitelist=page.example
        tls,      name.example:2379, https://name.example:2379, ,            200,
        tls,      name.example,      http://name.example,       ,            403, --cors=http://name.example:80
        tls,      name.example:2379, https://page.example,      ,            403, --cors=https://page.example:443
        """)
    void admitsNoForeignPageByDefault(
            String port,
            String host,
            @Nullable String origin,
            @Nullable String site,
            int status,
            @Nullable String flag) {
        Function<String, @Nullable String> headers = name -> name.equals("Origin") ? origin : site;
        Page refusal =
                rules(Set.of(), Set.of()).refusal(host, "/", headers, port.equals("tls"), port.equals("loopback"));

        assertThat(refusal == null ? 200 : refusal.status()).isEqualTo(status);
        if (refusal != null) {
            String text = refusal.body().toUtf8().strip();
            assertThat(text).contains(flag);
            Set<String> values = Set.of(
                    text.substring(text.lastIndexOf('=') + 1).replace("'", "").split(","));
            AccessRules remedied = status == 403 ? rules(values, Set.of()) : rules(Set.of(), values);
            assertThat(remedied.refusal(host, "/", headers, port.equals("tls"), port.equals("loopback")))
                    .isNull();
            assertThat(plain(remedied, "m1.example:2379")).isNull();
        }
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        page.example,  /v2/keys/,   Mozilla/5.0,                       421
        page.example,  /%762/keys/, Mozilla/5.0,                       421
        page.example,  /v2%2Fkeys/, Mozilla/5.0,                       421
        page.example,  /console,    Mozilla/5.0,                       421
        page.example,  /console/,   Mozilla/5.0,                       421
        m1.example,    /console/,   Mozilla/5.0,                       200
        10.0.0.1:2379, /v2/keys/,   Mozilla/5.0,                       200
        service,       /health,     Mozilla/5.0,                       200
        service,       /metrics,    Mozilla/5.0,                       200
        service,       /v2/keys/,   Go-http-client/1.1,                200
        service,       /v2/keys/,   Mozilla/5.0 WindowsPowerShell/5.1, 200
        """)
    void checksTheHostOfABrowserThatSendsNoOrigin(String host, String path, String agent, int status) {
        Map<String, String> headers = Map.of("User-Agent", agent);
        Page refusal = rules(Set.of(), Set.of()).refusal(host, path, headers::get, false, false);
        assertThat(refusal == null ? 200 : refusal.status()).isEqualTo(status);
        assertThat(rules(Set.of(), Set.of()).refusal(host, path, headers::get, true, false))
                .isNull();
    }

    @Test
    void opensTheConsoleBehindAReverseProxyWithTls() {
        Map<String, String> typedUrl =
                Map.of("User-Agent", "Mozilla/5.0", "Sec-Fetch-Site", "none", "Sec-Fetch-Mode", "navigate");
        assertThat(rules(Set.of(), Set.of()).refusal("proxy.example", "/console/", typedUrl::get, false, true))
                .isNull();
        Map<String, String> form = Map.of("Origin", "https://page.example", "Sec-Fetch-Mode", "navigate");
        assertThat(rules(Set.of(), Set.of()).refusal("localhost", "/", form::get, false, true))
                .isNotNull();
    }

    @Test
    void aListOfHostsAlsoBindsTheOwnPage() {
        Page refusal = rules(Set.of(), Set.of("a.com")).refusal("b.com", "/", _ -> "same-origin", false, true);
        assertThat(refusal).isNotNull();
    }

    @Test
    void allowsOnlyListedOrigins() {
        AccessRules rules = rules(Set.of("http://a.com:80"), Set.of());
        assertThat(rules.allowedOrigin("http://a.com:80")).isEqualTo("http://a.com:80");
        assertThat(rules.allowedOrigin("http://b.com:80")).isNull();
        assertThat(rules.allowedOrigin(null)).isNull();
        assertThat(rules(Set.of(), Set.of()).allowedOrigin("http://a.com:80")).isNull();
        assertThat(rules(Set.of("*", "http://a.com:80"), Set.of()).allowedOrigin("http://b.com:80"))
                .isEqualTo("*");
    }

    @Test
    void refusesOtherHostNames() {
        AccessRules rules = rules(Set.of(), Set.of("a.com", "::1"));
        for (String host : List.of("a.com", "a.com:2379", "[::1]:2379")) {
            assertThat(plain(rules, host)).as(host).isNull();
        }
        for (String host : List.of("", "b.com", "b.com:2379", "[::1]", "a.com:1:2")) {
            Page refusal = Objects.requireNonNull(plain(rules, host), host);
            assertThat(refusal.status()).isEqualTo(421);
        }
        assertThat(Objects.requireNonNull(plain(rules, "b.com:1")).body().toUtf8())
                .contains("etcd --host-whitelist \"b.com\"\n");
        assertThat(plain(rules(Set.of(), Set.of("*")), "b.com")).isNull();
    }
}
