/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.spi.Consensus;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WriteOrderTest {
    private static final long SEED = TestSeed.VALUE;

    private final List<Bytes> log = new ArrayList<>();
    private final MemoryShare share = new MemoryShare(1 << 30);
    private final WriteOrder order = new WriteOrder(
            (Consensus) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {Consensus.class},
                    (proxy, method, arguments) -> log.add((Bytes) arguments[0])),
            share);

    @Test
    void keepsTheOrderOfWritesThatWaitOrFailOnOtherThreads() throws InterruptedException {
        Random random = new Random(SEED);
        ExecutorService pool = Executors.newFixedThreadPool(3, task -> new Thread(task, "wait"));
        List<Bytes> expected = new ArrayList<>();
        for (int i = 0; i < 20_000; i++) {
            Bytes command = Bytes.utf8(String.valueOf(i));
            boolean waits = random.nextInt(4) == 0;
            boolean fails = random.nextInt(8) == 0;
            if (!fails) {
                expected.add(command);
            }
            var _ = order.submit("caller", turn -> {
                CompletableFuture<Boolean> result = new CompletableFuture<>();
                Runnable end = fails ? () -> result.complete(false) : () -> turn.propose(command, reason -> {});
                if (waits) {
                    pool.execute(end);
                } else {
                    end.run();
                }
                return result;
            });
        }
        pool.shutdown();

        assertThat(pool.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        assertThat(log).as("seed %d", SEED).isEqualTo(expected);
        assertThat(share.usedBytes()).isZero();
    }

    @Test
    void dropsTheCommandOfAWriteThatWasCancelled() {
        List<WriteOrder.Turn> turns = new ArrayList<>();
        List<Consensus.DropReason> drops = new ArrayList<>();
        order.submit("caller", turn -> {
                    turns.add(turn);
                    return new CompletableFuture<>();
                })
                .cancel(false);

        turns.get(0).propose(Bytes.EMPTY, drops::add);

        assertThat(log).isEmpty();
        assertThat(drops).hasSize(1);
        assertThat(share.usedBytes()).isZero();
    }
}
