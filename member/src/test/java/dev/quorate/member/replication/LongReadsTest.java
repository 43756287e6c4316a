/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.raft.spi.Consensus.DropReason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

/** The test runs the tasks of the pool. A task that it runs inside a read stands for a second thread. */
class LongReadsTest {
    private final Queue<Runnable> pool = new ArrayDeque<>();
    private final List<String> events = new ArrayList<>();
    private LongReads reads = new LongReads(pool::add, 2);

    private void list(String address, String prefix, Runnable meanwhile) {
        String name = address.charAt(0) + prefix;
        reads.execute(address, RangeRequest.of(KeyRange.prefix(Bytes.utf8(prefix))), new ReadExecutor.Read() {
            @Override
            public boolean isShort() {
                return false;
            }

            @Override
            public void schedule() {}

            @Override
            public void run() {
                events.add(name);
                meanwhile.run();
            }

            @Override
            public void reject() {
                events.add("rejected " + name);
            }

            @Override
            public void failed(DropReason reason) {}
        });
    }

    private void list(String address, String prefix) {
        list(address, prefix, () -> {});
    }

    @Test
    void hostsTakeTurnsAndSoDoTheirPrefixes() {
        for (int connection = 0; connection < 4; connection++) {
            list("a:" + connection, "/big/");
        }
        list("a:9", "/small/");
        list("b:1", "/big/");
        list("b:1", "/big/");
        pool.remove().run();
        assertThat(events).containsExactly("a/big/", "b/big/", "a/small/", "b/big/", "a/big/", "a/big/", "a/big/");
    }

    @Test
    void onePrefixLeavesAThreadToOthers() {
        list("a:1", "/big/", () -> {
            pool.remove().run();
            assertThat(events).hasSize(1);
            list("a:3", "/small/");
            pool.remove().run();
        });
        list("a:2", "/big/");
        pool.remove().run();
        assertThat(events).containsExactly("a/big/", "a/small/", "a/big/");
        assertThat(pool).isEmpty();
    }

    @Test
    void aFullQueueRejectsOnlyTheHostThatFillsIt() {
        for (int i = 0; i < LongReads.WAITING_MAX; i++) {
            list("a:1", "/big/");
        }
        list("b:1", "/small/");
        assertThat(events).containsExactly("rejected a/big/");
        pool.remove().run();
        assertThat(events.get(2)).isEqualTo("b/small/");
    }

    @Test
    void aStoppedPoolRejectsEachRead() {
        reads = new LongReads(
                task -> {
                    throw new RejectedExecutionException();
                },
                2);
        for (int i = 0; i < 3; i++) {
            list("a:1", "/big/");
        }
        assertThat(events).hasSize(3).containsOnly("rejected a/big/");
    }
}
