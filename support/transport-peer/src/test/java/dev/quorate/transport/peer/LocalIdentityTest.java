/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.raft.spi.PeerIdentity;
import dev.quorate.transport.peer.LocalIdentity.Remote;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

class LocalIdentityTest {
    private static LocalIdentity identity(String version, String minClusterVersion) {
        return new LocalIdentity(new PeerIdentity(0xa1, 0xc3, List.of(), version, minClusterVersion));
    }

    @ParameterizedTest
    @CsvSource(
            nullValues = "-",
            value = {
                "c3, 3.7.1, 3.0.0, -",
                "c3, 3.0.0, 2.0.0, -",
                "c3, 3.9.0, 3.7.0, -",
                "c3, 2.3.8, 2.0.0, incompatible version",
                "c3, 3.9.0, 3.8.0, incompatible version",
                "c3, -, -, incompatible version",
                "c4, 3.7.1, 3.0.0, cluster ID mismatch",
                "-, 3.7.1, 3.0.0, cluster ID mismatch",
            })
    void rejectsOtherClustersAndIncompatibleVersions(
            @Nullable String cluster,
            @Nullable String version,
            @Nullable String minClusterVersion,
            @Nullable String reason) {
        Remote remote = new Remote("b2", cluster, version, minClusterVersion);

        assertThat(identity("3.7.1", "3.0.0").reject(remote).orElse(null)).isEqualTo(reason);
    }

    @Test
    void requiresValidVersions() {
        assertThatThrownBy(() -> identity("latest", "3.0.0")).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> identity("3.7.1", "3")).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void parsesIdsInHexadecimalDigits() {
        assertThat(LocalIdentity.parseId("ffffffffffffffff")).contains(-1L);
        assertThat(LocalIdentity.parseId("a1")).contains(0xa1L);
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = {"", "+1", "-1", "xyz", "10000000000000000"})
    void rejectsMalformedIds(@Nullable String text) {
        assertThat(LocalIdentity.parseId(text)).isEmpty();
    }

    @Test
    void knowsWhichVersionsHaveStreams() {
        assertThat(LocalIdentity.supportsStreams("3.7.1")).isTrue();
        assertThat(LocalIdentity.supportsStreams("2.0.13")).isFalse();
        assertThat(LocalIdentity.supportsStreams(null)).isFalse();
    }
}
