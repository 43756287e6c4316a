/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.quorate.api.memory.MemoryShare;
import io.netty.channel.embedded.EmbeddedChannel;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ClientConnectionsTest {
    private final MemoryShare share = new MemoryShare(4L * ClientConnections.CONNECTION_BYTES);
    private final ClientConnections pending = new ClientConnections(2, 100, new AtomicInteger(), share);

    @Test
    void readsTheSameLimitOfOpenFilesAsTheJvm() {
        var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

        assertThat(ClientConnections.descriptorsMax()).isEqualTo(system.getMaxFileDescriptorCount());
    }

    private final EmbeddedChannel first = new EmbeddedChannel();
    private final EmbeddedChannel second = new EmbeddedChannel();
    private final EmbeddedChannel third = new EmbeddedChannel();

    @Test
    void letsANewConnectionWaitForADescriptorUntilAnotherIsIdle() {
        AtomicInteger sockets = new AtomicInteger();
        ClientConnections few = new ClientConnections(2, 2, sockets, new MemoryShare(1 << 20));
        for (EmbeddedChannel connection : List.of(first, second)) {
            few.add(connection);
            few.identified(connection, true).countCalls(1);
        }
        assertThat(few.reserve(third)).isFalse();

        ClientConnections.callsOf(second).accept(-1);
        sockets.addAndGet(ClientConnections.CLOSING_MAX);
        assertThat(few.reserve(third)).as("while event loops lag with closing").isFalse();
        sockets.addAndGet(-ClientConnections.CLOSING_MAX);
        assertThat(few.reserve(third)).isTrue();
        second.runPendingTasks();
        assertThat(List.of(first, second, third)).map(EmbeddedChannel::isOpen).containsExactly(true, false, true);

        List.of(first, third).forEach(EmbeddedChannel::close);
        assertThat(sockets).hasValue(0);
    }

    @Test
    void closesTheOldestSilentConnection() {
        pending.add(first);
        pending.add(second);
        pending.add(third);
        first.runPendingTasks();
        assertThat(first.isOpen()).isFalse();
        assertThat(second.isOpen()).isTrue();
        assertThat(third.isOpen()).isTrue();
    }

    @Test
    void keepsConnectionsThatHaveSentARequest() {
        pending.add(first);
        pending.add(second);
        pending.identified(first, true);
        pending.identified(second, true);
        pending.add(third);
        List<EmbeddedChannel> connections = List.of(first, second, third);
        connections.forEach(EmbeddedChannel::runPendingTasks);
        assertThat(connections).allMatch(EmbeddedChannel::isOpen);
    }

    @Test
    void countsARelayedConnectionTwiceAndKeepsItWhileItIsNew() {
        List<EmbeddedChannel> connections = List.of(first, second);
        for (EmbeddedChannel connection : connections) {
            connection.freezeTime();
            pending.add(connection);
            pending.identified(connection, false);
        }
        assertThat(share.usedBytes()).isEqualTo(4L * ClientConnections.CONNECTION_BYTES);
        assertThat(pending.reserve(third)).isFalse();

        connections.forEach(connection -> connection.advanceTimeBy(5, TimeUnit.SECONDS));
        assertThat(pending.reserve(third)).isTrue();
        pending.add(third);
        connections.forEach(EmbeddedChannel::runPendingTasks);
        assertThat(connections).map(EmbeddedChannel::isOpen).containsOnlyOnce(false);

        List.of(first, second, third).forEach(EmbeddedChannel::close);
        assertThat(share.usedBytes()).isZero();
    }

    @Test
    void closesAServedConnectionBeforeAnOlderOneThatWaitsForItsFirstCall() {
        EmbeddedChannel fourth = new EmbeddedChannel();
        pending.add(first);
        pending.identified(first, true);
        for (EmbeddedChannel connection : List.of(second, third)) {
            pending.add(connection);
            pending.identified(connection, true).countCalls(1);
        }
        ClientConnections.callsOf(second).accept(-1);
        pending.add(fourth);

        List<EmbeddedChannel> connections = List.of(first, second, third, fourth);
        connections.forEach(EmbeddedChannel::runPendingTasks);
        assertThat(connections).map(EmbeddedChannel::isOpen).containsExactly(true, false, true, true);
    }

    @Test
    void closesAnIdleConnectionOrElseTheNewOneWhenTheShareIsUsedUp() {
        for (EmbeddedChannel connection : List.of(first, second, third)) {
            pending.add(connection);
            pending.identified(connection, true).countCalls(1);
        }
        EmbeddedChannel refused = new EmbeddedChannel();
        pending.add(refused);
        assertThat(refused.isOpen()).isFalse();

        ClientConnections.callsOf(second).accept(-1);
        EmbeddedChannel admitted = new EmbeddedChannel();
        pending.add(admitted);
        List<EmbeddedChannel> connections = List.of(first, second, third, admitted);
        connections.forEach(EmbeddedChannel::runPendingTasks);
        assertThat(connections).map(EmbeddedChannel::isOpen).containsExactly(true, false, true, true);

        connections.forEach(EmbeddedChannel::close);
        assertThat(share.usedBytes()).isZero();
    }
}
