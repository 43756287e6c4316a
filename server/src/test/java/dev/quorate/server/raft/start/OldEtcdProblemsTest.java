/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.membership.Membership;
import dev.quorate.membership.MembershipChange;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.schema.Buckets;
import dev.quorate.server.datadir.StorageEngines;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class OldEtcdProblemsTest {
    private String version = "3.6.13";
    private long connectedNanos = Long.MAX_VALUE;
    private int calls;

    private static <T> T answering(Class<T> port, Supplier<Object> answer) {
        return port.cast(
                Proxy.newProxyInstance(port.getClassLoader(), new Class<?>[] {port}, (_, _, _) -> answer.get()));
    }

    private Object answer() {
        calls++;
        return CompletableFuture.completedFuture(Bytes.utf8("{\"etcdserver\":\"" + version + "\"}"));
    }

    private static List<String> settled(OldEtcdProblems checks) {
        checks.problems();
        return checks.problems().stream().map(Problem::cause).toList();
    }

    @Test
    void reportsAnOldPeerUntilItRestartsWithAnUpdate() {
        try (StorageEngine engine = StorageEngines.named("memory").open(Path.of(""), Buckets.ALL)) {
            Membership members = Membership.restore(engine);
            members.apply(
                    new MembershipChange.Add(new Member(11, "b", List.of("http://b:2380"), List.of(), false)),
                    new WriteBatch());
            var checks = new OldEtcdProblems(
                    members,
                    new Peers(
                            answering(PeerTransport.class, () -> connectedNanos),
                            answering(PeerCalls.class, this::answer)));

            assertThat(settled(checks)).singleElement().asString().contains("member b runs etcd 3.6.13", "3.6.14");
            assertThat(settled(checks)).hasSize(1);
            assertThat(calls).isOne();

            version = "3.6.14";
            connectedNanos = 0;
            assertThat(settled(checks)).isEmpty();
            connectedNanos = Long.MAX_VALUE;
            assertThat(settled(checks)).isEmpty();
            assertThat(calls).isEqualTo(2);
        }
    }
}
