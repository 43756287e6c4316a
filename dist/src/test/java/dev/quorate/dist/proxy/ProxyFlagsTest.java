/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.mutation.Mutations;
import dev.quorate.dist.settings.CommandLine;
import dev.quorate.dist.settings.Usage;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ProxyFlagsTest {
    private static Map<String, String> parse(String... arguments) {
        return CommandLine.ofProxy(
                ProxyCommands.declared(arguments[0]), List.of(arguments).subList(1, arguments.length));
    }

    @Test
    void acceptsFlagsOnBothSidesOfStart() {
        Map<String, String> values =
                parse("gateway", "--endpoints=a:1", "start", "--retry-delay", "5s", "--insecure-discovery");
        assertThat(values).containsEntry("retry-delay", "5s");
        assertThat(EndpointFlags.read(values))
                .isEqualTo(new EndpointFlags("127.0.0.1:23790", List.of("a:1"), "", "", true));
    }

    @Test
    void addsUpLists() {
        assertThat(parse("grpc-proxy", "start", "--endpoints=a:1,b:2", "--endpoints", "c:3"))
                .containsEntry("endpoints", "a:1,b:2,c:3");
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
                        CommandLine.UsageException.class,
                        e -> assertThat(e.exitCode()).isZero());
        assertThat(Usage.ofProxy("gateway", ProxyCommands.declared("gateway")))
                .contains("--retry-delay duration (default 1m0s)");
    }

    @Test
    void parsesOrRefusesMutatedCommandLines() {
        new Mutations(
                        CommandLine.UsageException.class,
                        line -> ProxyCommands.parse(List.of(("grpc-proxy " + line).split(" ", -1))))
                .checkMutationsOf(
                        "--endpoints=a:1,b:2 start --endpoints c:3 --debug --debug=false",
                        "start --grpc-keepalive-timeout 1m0.5s --resolver-ttl=-0x10 --max-concurrent-streams=7");
    }
}
