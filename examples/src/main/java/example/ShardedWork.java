/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.View;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Divides shards among the live instances by rendezvous hashing: when an instance joins or leaves, only its own shards
 * move. While their views differ, two instances can work on one shard, so the work must be idempotent. Otherwise, elect
 * an owner for each shard and fence its writes, as {@link PartitionedWorker} does.
 */
public final class ShardedWork {
    private static final int SHARDS = 8;

    private ShardedWork() {}

    /** Returns the shards of an instance. Each instance calls this before each round of its work. */
    static List<Integer> shardsOf(String instance, View.Snapshot live) {
        return IntStream.range(0, SHARDS)
                .filter(shard -> live.entries().stream()
                        .map(Entry::text)
                        .max(Comparator.comparing(name -> UUID.nameUUIDFromBytes((name + "/" + shard).getBytes(UTF_8))))
                        .filter(instance::equals)
                        .isPresent())
                .boxed()
                .toList();
    }

    public static void main(String[] args) throws InterruptedException {
        try (Quorate store = Quorate.open("mem:")) {
            // In production, each instance registers itself. After a crash, its key expires with its lease.
            store.register("workers/a", "a");
            store.register("workers/b", "b");
            Subscription third = store.register("workers/c", "c");
            View workers = store.view("workers/");
            print(workers.snapshot());

            third.close();
            while (workers.snapshot().get("workers/c").isPresent()) {
                Thread.sleep(20);
            }
            print(workers.snapshot());
        }
    }

    private static void print(View.Snapshot live) {
        System.out.println("a " + shardsOf("a", live) + ", b " + shardsOf("b", live) + ", c " + shardsOf("c", live));
    }
}
