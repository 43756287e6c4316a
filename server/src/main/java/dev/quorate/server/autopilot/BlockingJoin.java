/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.server.runtime.StartWaits;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.LongFunction;
import org.apiguardian.api.API;

/** Leads the starting thread through the {@link JoinProtocol}, with a peer port that belongs to no cluster. */
@API(status = API.Status.INTERNAL)
public final class BlockingJoin {
    private BlockingJoin() {}

    /**
     * Returns when Raft may start.
     *
     * @param port creates a transport for a member id, with the cluster id 0
     */
    public static void await(
            SeedCalls seeds, KnownData known, RepairSteps repair, LongFunction<Peers> port, StartWaits waits) {
        repair.run();
        do {
            await(seeds, new JoinProtocol(seeds, known, repair), port, waits);
            repair.run();
        } while (seeds.self.isWaiting());
    }

    private static void await(SeedCalls seeds, JoinProtocol protocol, LongFunction<Peers> port, StartWaits waits) {
        await(protocol.checkRemoval(), waits);
        if (!protocol.isWaiting()) {
            return;
        }
        Peers peers = port.apply(seeds.self.now().id());
        try (PeerTransport transport = peers.transport()) {
            peers.calls().handle(Report.CALL, protocol::answer);
            transport.start(new NoRaft());
            await(protocol.await(), waits);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void await(CompletableFuture<Void> step, StartWaits waits) {
        try {
            waits.await(() -> {
                try {
                    step.get();
                    return step;
                } catch (ExecutionException e) {
                    throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new AutopilotException("the start of the member was interrupted");
                }
            });
        } finally {
            step.cancel(false);
        }
    }

    /** The transport rejects all members, since their cluster id is not 0. */
    private static final class NoRaft implements PeerTransport.Receiver {
        @Override
        public void receive(Message message) {}

        @Override
        public void receiveSnapshot(Message message, InputStream state) throws IOException {
            throw new IOException("this instance belongs to no cluster");
        }

        @Override
        public void unreachable(long memberId) {}

        @Override
        public void snapshotSent(long memberId, boolean arrived) {}

        @Override
        public void removed() {}
    }
}
