/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.type;

import dev.quorate.api.mutation.Mutations;
import dev.quorate.server.config.Declarations;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Parsing of the command line. Messages and exit codes are those of etcd 3.7.1 for the same arguments. */
class FlagsTest {
    private final Declarations flags = Settings.declared();

    @Test
    void acceptsAllFlagNotationsOfGo() {
        assertThat(CommandLine.ofServer(flags, List.of("-name", "a", "--data-dir=d", "-max-wals=3")))
                .containsEntry("name", "a")
                .containsEntry("data-dir", "d")
                .containsEntry("max-wals", "3");
    }

    @Test
    void parsesABooleanFlagWithoutAValue() {
        assertThat(CommandLine.ofServer(flags, List.of("--unsafe-no-fsync", "--name", "a")))
                .containsEntry("unsafe-no-fsync", "true")
                .containsEntry("name", "a");
    }

    @Test
    void letsTheLastOfARepeatedFlagWin() {
        assertThat(CommandLine.ofServer(flags, List.of("--name=a", "--name=b"))).containsEntry("name", "b");
    }

    @Test
    void addsUpFeatureGates() {
        assertThat(CommandLine.ofServer(
                        flags, List.of("--feature-gates=LeaseCheckpoint=true", "--feature-gates=CompactHashCheck=1")))
                .containsEntry("feature-gates", "LeaseCheckpoint=true,CompactHashCheck=1");
    }

    @Test
    void doesNotConsumeTheArgumentAfterAnIgnoredFlag() {
        assertThat(CommandLine.ofServer(flags, List.of("--force", "--name=a"))).containsEntry("name", "a");
        assertThatThrownBy(() -> CommandLine.ofServer(flags, List.of("--force", "x")))
                .hasMessage("\"x\" is not a valid flag");
    }

    @Test
    void endsAtTwoDashes() {
        assertThat(CommandLine.ofServer(flags, List.of("--name=a", "--"))).containsOnlyKeys("name");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --nope                          | 2 | flag provided but not defined: -nope
            --experimental-nope             | 2 | flag provided but not defined: -experimental-nope
            --experimental-memory-mlock     | 2 | flag provided but not defined: -experimental-memory-mlock; use --memory-mlock
            --experimental-compact-hash-check-enabled=true | 2 | flag provided but not defined: -experimental-compact-hash-check-enabled; use --feature-gates=CompactHashCheck=true
            --experimental-enable-lease-checkpoint | 2 | flag provided but not defined: -experimental-enable-lease-checkpoint; use --feature-gates=LeaseCheckpoint=true
            --name                          | 2 | flag needs an argument: -name
            --heartbeat-interval=abc        | 2 | invalid value "abc" for flag -heartbeat-interval: parse error
            --pre-vote=maybe                | 2 | invalid boolean value "maybe" for -pre-vote: parse error
            --grpc-keepalive-timeout=5      | 2 | invalid value "5" for flag -grpc-keepalive-timeout: parse error
            --initial-cluster-state=maybe   | 2 | invalid value "maybe" for flag -initial-cluster-state: invalid value
            --max-txn-ops=-1                | 2 | invalid value "-1" for flag -max-txn-ops: parse error
            --feature-gates=Nope=true       | 2 | invalid value "Nope=true" for flag -feature-gates: unrecognized feature gate: Nope
            --client-transport-security.allowed-cn=x | 2 | flag provided but not defined: -client-transport-security.allowed-cn
            stray                           | 1 | "stray" is not a valid flag
            """)
    void refusesWithTheMessageAndExitCodeOfEtcd(String word, int exitCode, String message) {
        assertThatThrownBy(() -> CommandLine.ofServer(flags, List.of(word)))
                .hasMessage(message)
                .asInstanceOf(type(CommandLine.UsageException.class))
                .extracting(CommandLine.UsageException::exitCode)
                .isEqualTo(exitCode);
    }

    @Test
    void refusesArgumentsAfterTwoDashes() {
        assertThatThrownBy(() -> CommandLine.ofServer(flags, List.of("--", "stray")))
                .hasMessage("\"stray\" is not a valid flag");
    }

    @Test
    void parsesOrRefusesMutatedCommandLines() {
        new Mutations(
                        CommandLine.UsageException.class,
                        line -> CommandLine.ofServer(flags, List.of(line.split(" ", -1))))
                .checkMutationsOf(
                        "-name a --data-dir=d -max-wals=0x3 --unsafe-no-fsync --pre-vote=false --",
                        "--feature-gates=LeaseCheckpoint=true --feature-gates CompactHashCheck=1 --force",
                        "--listen-client-urls http://[::1]:2379,unix://a:1 --grpc-keepalive-timeout=1m0.5s",
                        "--quota-backend-bytes=-1 --max-concurrent-streams 7 --cors=* --v2-deprecation=write-only");
    }
}
