/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import dev.quorate.api.mutation.Mutations;
import org.junit.jupiter.api.Test;

class InitialClusterTest {
    @Test
    void readsOrRefusesMutatedLists() {
        new Mutations(
                        IllegalArgumentException.class,
                        text -> InitialCluster.parse(text).normalized())
                .checkMutationsOf("a=http://a:1,a=https://[::1]:2,,b= unix://b:0");
    }
}
