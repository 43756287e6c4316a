/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.discovery.ServiceEndpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RemotesTest {
    private static ServiceEndpoint endpoint(int port, int priority, int weight) {
        return new ServiceEndpoint("http", "127.0.0.1", port, priority, weight);
    }

    private static List<Integer> ports(Remotes remotes, int count) {
        List<Integer> ports = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Remote next = remotes.next();
            ports.add(next == null ? -1 : next.endpoint().port());
        }
        return ports;
    }

    @Test
    void usesEndpointsWithoutWeightInTurn() {
        Remotes remotes = new Remotes(List.of(endpoint(1, 0, 0), endpoint(2, 0, 0), endpoint(3, 0, 0)), new Random(1));
        assertThat(ports(remotes, 7)).containsExactly(1, 2, 3, 1, 2, 3, 1);
    }

    @Test
    void skipsInactiveEndpoints() {
        Remotes remotes = new Remotes(List.of(endpoint(1, 0, 0), endpoint(2, 0, 0)), new Random(1));
        remotes.all().get(0).setActive(false);
        assertThat(ports(remotes, 3)).containsExactly(2, 2, 2);
        remotes.all().get(1).setActive(false);
        assertThat(remotes.next()).isNull();
        remotes.all().get(0).setActive(true);
        assertThat(ports(remotes, 2)).containsExactly(1, 1);
    }

    @Test
    void usesALowerPriorityOnlyIfNoBetterEndpointIsActive() {
        Remotes remotes = new Remotes(List.of(endpoint(1, 20, 0), endpoint(2, 10, 0)), new Random(1));
        assertThat(ports(remotes, 3)).containsOnly(2);
        remotes.all().get(1).setActive(false);
        assertThat(ports(remotes, 3)).containsOnly(1);
    }

    @Test
    void sharesConnectionsByWeight() {
        Remotes remotes = new Remotes(List.of(endpoint(1, 0, 3), endpoint(2, 0, 1), endpoint(3, 0, 0)), new Random(7));
        List<Integer> ports = ports(remotes, 10_000);
        assertThat(ports.stream().filter(port -> port == 1).count()).isBetween(7200L, 7650L);
        assertThat(ports.stream().filter(port -> port == 2).count()).isBetween(2250L, 2700L);
        assertThat(ports.stream().filter(port -> port == 3).count()).isBetween(50L, 170L);
    }
}
