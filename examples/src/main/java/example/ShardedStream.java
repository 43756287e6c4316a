/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.server.embed.EmbeddedMember;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Instances of an application divide the shards of a stream, and add up the items of each shard exactly once. When an
 * instance stops, the rest continue its shards. The instances share a JVM here; in production, each has its own machine.
 */
public final class ShardedStream {
    private static final int SHARDS = 6;

    private ShardedStream() {}

    /** The state of a shard. A real application might store it as JSON. */
    record Progress(long items, long sum) {
        static Progress decode(Entry entry) {
            String[] fields = entry.text().split(",");
            return new Progress(Long.parseLong(fields[0]), Long.parseLong(fields[1]));
        }

        String encode() {
            return items + "," + sum;
        }
    }

    /** Starts an instance. Closing the store hands its shards over. */
    static Quorate start(String name, Quorate store) {
        store.shard("stream", SHARDS, (shard, hold) -> {
            hold.publish(name); // for shardOwners, which otherwise names the process
            consume(store, shard, hold);
        });
        return store;
    }

    /**
     * Runs until the instance loses or hands over the shard, which interrupts the thread. After an exception, such as a
     * write with an unknown outcome, the task starts again. It counts no item twice, because it saves its position and
     * its result in one write.
     */
    private static void consume(Quorate store, int shard, Hold hold) throws InterruptedException {
        Quorate fenced = store.fencedBy(hold);
        while (true) {
            fenced.update("progress/" + shard, stored -> {
                Progress done = stored.map(Progress::decode).orElse(new Progress(0, 0));
                long item = done.items() + 1; // stands for the next record of the shard
                return new Progress(item, done.sum() + item).encode();
            });
            Thread.sleep(20);
        }
    }

    public static void main(String[] args) throws InterruptedException {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            run(() -> Quorate.builder(member.services()).open());
        }
    }

    /** Starts three instances, and then stops one. */
    static void run(Supplier<Quorate> clients) throws InterruptedException {
        try (Quorate a = start("a", clients.get());
                Quorate _ = start("b", clients.get())) {
            try (Quorate _ = start("c", clients.get())) {
                awaitOwners(a, Map.of("a", 2, "b", 2, "c", 2));
            }
            awaitOwners(a, Map.of("a", 3, "b", 3));
        }
    }

    private static void awaitOwners(Quorate store, Map<String, Integer> expected) throws InterruptedException {
        Map<String, Integer> shards = new TreeMap<>();
        while (!shards.equals(expected) || store.count("progress/") < SHARDS) {
            Thread.sleep(20);
            shards.clear();
            store.shardOwners("stream").values().forEach(owner -> shards.merge(owner.text(), 1, Integer::sum));
        }
        System.out.println("shards of each instance: " + shards);
    }
}
