/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.mutation.Mutations;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProxyFlagsTest {
    private static ProxyFlags parse(String... arguments) {
        ProxyFlags flags = ProxyFlags.of(List.of(arguments));
        flags.parse(List.of(arguments));
        return flags;
    }

    @Test
    void acceptsFlagsOnBothSidesOfStart() {
        ProxyFlags flags = parse("gateway", "--endpoints=a:1", "start", "--retry-delay", "5s", "--insecure-discovery");
        assertThat(flags.list("endpoints")).containsExactly("a:1");
        assertThat(flags.duration("retry-delay")).isEqualTo(Duration.ofSeconds(5));
        assertThat(flags.isSet("insecure-discovery")).isTrue();
        assertThat(flags.get("listen-addr")).isEqualTo("127.0.0.1:23790");
    }

    @Test
    void addsUpLists() {
        assertThat(parse("grpc-proxy", "start", "--endpoints=a:1,b:2", "--endpoints", "c:3")
                        .list("endpoints"))
                .containsExactly("a:1", "b:2", "c:3");
    }

    @Test
    void reportsInvalidFlagsLikeEtcd() {
        assertThatThrownBy(() -> parse("gateway", "start", "--namespace=x")).hasMessage("unknown flag: --namespace");
        assertThatThrownBy(() -> parse("gateway", "start", "-v")).hasMessage("unknown shorthand flag: 'v' in -v");
        assertThatThrownBy(() -> parse("gateway", "start", "--endpoints"))
                .hasMessage("flag needs an argument: --endpoints");
        assertThatThrownBy(() -> parse("grpc-proxy", "start", "--resolver-ttl=x"))
                .hasMessageStartingWith("invalid argument \"x\" for \"--resolver-ttl\" flag: ");
    }

    @Test
    void showsHelpWithoutStart() {
        assertThatThrownBy(() -> parse("gateway"))
                .isInstanceOfSatisfying(
                        Flags.UsageException.class,
                        e -> assertThat(e.exitCode()).isZero());
        assertThat(ProxyFlags.of(List.of("gateway")).usage()).contains("--retry-delay duration (default 1m0s)");
    }

    /** An accepted value must also be readable, because the commands convert it only later. */
    private static void parseAndRead(String line) {
        ProxyFlags flags = parse(("grpc-proxy " + line).split(" ", -1));
        flags.list("endpoints");
        flags.isSet("debug");
        flags.duration("grpc-keepalive-timeout");
        flags.number("resolver-ttl");
        flags.number("max-concurrent-streams");
    }

    @Test
    void parsesOrRefusesMutatedCommandLines() {
        new Mutations(Flags.UsageException.class, ProxyFlagsTest::parseAndRead)
                .checkMutationsOf(
                        "--endpoints=a:1,b:2 start --endpoints c:3 --debug --debug=false",
                        "start --grpc-keepalive-timeout 1m0.5s --resolver-ttl=-0x10 --max-concurrent-streams=7");
    }
}
