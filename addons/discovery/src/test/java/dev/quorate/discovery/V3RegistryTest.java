/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class V3RegistryTest {
    @Test
    void joinsTheTokenAsAPath() {
        for (String token : List.of("a/b", "a/b/", "/a//b", "./a/x/../b")) {
            assertThat(V3Registry.directoryOf(token)).as(token).isEqualTo("/_etcd/registry/a/b");
        }
    }
}
