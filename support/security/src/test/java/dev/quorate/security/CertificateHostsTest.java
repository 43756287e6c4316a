/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.security.CertificateHosts;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The expected results were compared with the peer port of etcd 3.7.1. */
class CertificateHostsTest {
    /** DNS in which an address has several names, and one of them resolves to nothing. */
    private static CertificateHosts.Resolver dns() {
        Map<String, List<String>> answers = Map.of(
                SystemResolver.FIRST_NAME,
                List.of("etcd-0.clients.example"),
                SystemResolver.ALL_NAMES,
                List.of("etcd-0.clients.example", "etcd-0.peers.example"),
                "one.example",
                List.of("one.example"));
        return new SystemResolver(
                (client, query) ->
                        client.equals(address("10.0.0.1")) ? answers.getOrDefault(query, List.of()) : List.of(),
                60_000);
    }

    private static InetAddress address(String literal) {
        try {
            return InetAddress.getByName(literal);
        } catch (UnknownHostException e) {
            throw new AssertionError(e);
        }
    }

    private static CertificateHosts hosts(String... hosts) {
        return new CertificateHosts(
                List.of(hosts).stream()
                        .filter(host -> !CertificateHosts.isAddress(host))
                        .toList(),
                List.of(hosts).stream()
                        .filter(CertificateHosts::isAddress)
                        .map(CertificateHostsTest::address)
                        .toList());
    }

    private static void admits(String client, String... hosts) {
        assertThatCode(() -> hosts(hosts).checkClient(client, dns())).doesNotThrowAnyException();
    }

    private static void rejects(String client, String message, String... hosts) {
        assertThatThrownBy(() -> hosts(hosts).checkClient(client, dns())).hasMessage(message);
    }

    @Test
    void admitsClientsByAddressAndByName() {
        admits("10.0.0.1");
        admits("10.0.0.1", "10.0.0.2", "10.0.0.1");
        admits("::1", "0:0:0:0:0:0:0:1");
        admits("10.0.0.1", "one.example");
        admits("10.0.0.1", "10.0.0.2", "one.example");
        admits("10.0.0.1", "etcd-0.peers.example");
        admits("10.0.0.1", "*.peers.example");
        rejects("10.0.0.1", "x509: certificate is valid for 10.0.0.2, not 10.0.0.1", "10.0.0.2");
        rejects("10.0.0.1", "tls: \"10.0.0.1\" does not match any of DNSNames [two.example]", "two.example");
        rejects("10.0.0.1", "tls: \"10.0.0.1\" does not match any of DNSNames [*.one.example]", "*.one.example");
        rejects("10.0.0.2", "tls: \"10.0.0.2\" does not match any of DNSNames [one.example]", "one.example");
    }

    private static boolean isFor(String dialled, String... hosts) {
        try {
            hosts(hosts).checkServer(dialled);
            return true;
        } catch (java.security.cert.CertificateException e) {
            return false;
        }
    }

    @Test
    void acceptsServersByTheRequestedHost() {
        assertThat(isFor("10.0.0.1", "10.0.0.1")).isTrue();
        assertThat(isFor("10.0.0.1", "10.0.0.2", "one.example")).isFalse();
        assertThat(isFor("one.example", "10.0.0.1")).isFalse();
        assertThat(isFor("One.example.", "one.Example")).isTrue();
        assertThat(isFor("one.example", "*.example")).isTrue();
        assertThat(isFor("a.one.example", "*.example")).isFalse();
        assertThat(isFor("example", "*.example")).isFalse();
        assertThat(isFor("one.example", "o*.example")).isFalse();
        assertThat(isFor("one.example")).as("no names at all").isFalse();
    }

    @Test
    void returnsTheNamesOfPointerRecords() {
        assertThat(SystemResolver.pointerName(address("10.1.2.200").getAddress()))
                .isEqualTo("200.2.1.10.in-addr.arpa");
        assertThat(SystemResolver.pointerName(address("2001:db8::567:89ab").getAddress()))
                .isEqualTo("b.a.9.8.7.6.5.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa");
    }
}
