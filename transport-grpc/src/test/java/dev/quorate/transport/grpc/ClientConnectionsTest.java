/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.UnixOperatingSystemMXBean;
import io.netty.channel.embedded.EmbeddedChannel;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;

class ClientConnectionsTest {
    private final ClientConnections pending = new ClientConnections(2);

    @Test
    void readsTheSameLimitOfOpenFilesAsTheJvm() {
        var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

        assertThat(ClientConnections.descriptorsMax()).isEqualTo(system.getMaxFileDescriptorCount());
    }

    private final EmbeddedChannel first = new EmbeddedChannel();
    private final EmbeddedChannel second = new EmbeddedChannel();
    private final EmbeddedChannel third = new EmbeddedChannel();

    @Test
    void closesTheOldestSilentConnection() {
        pending.add(first);
        pending.add(second);
        pending.add(third);
        assertThat(first.isOpen()).isFalse();
        assertThat(second.isOpen()).isTrue();
        assertThat(third.isOpen()).isTrue();
    }

    @Test
    void keepsConnectionsThatHaveSentARequest() {
        pending.add(first);
        pending.add(second);
        pending.remove(first);
        pending.add(third);
        assertThat(first.isOpen()).isTrue();
        assertThat(second.isOpen()).isTrue();
    }
}
