/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static dev.quorate.Txn.put;
import static dev.quorate.Txn.revisionIs;

import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.UnknownOutcomeException;
import dev.quorate.View;
import dev.quorate.server.embed.EmbeddedMember;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Instances of an application share the partitions of a stream, and add up the items of each partition exactly once.
 * When an instance stops, the rest continue its partitions. The instances share a JVM here; in production, each has its
 * own machine.
 */
public final class PartitionedWorker implements AutoCloseable {
    private static final int PARTITIONS = 6;

    /** The state of a partition. A real application might store it as JSON. */
    record Progress(String worker, long items, long sum) {
        static Progress decode(Entry entry) {
            String[] fields = entry.text().split(",");
            return new Progress(fields[0], Long.parseLong(fields[1]), Long.parseLong(fields[2]));
        }

        String encode() {
            return worker + "," + items + "," + sum;
        }
    }

    private final String name;
    private final Quorate store;
    private final Map<Integer, Subscription> campaigns = new HashMap<>(); // only for the listener of the view

    PartitionedWorker(String name, Quorate store) {
        this.name = name;
        this.store = store;
        store.register("workers/" + name, name);
        store.follow("workers/", this::rebalance);
    }

    /**
     * All instances compute the same assignment. While their views differ, the elections keep one owner per partition.
     */
    private void rebalance(View.Update update) {
        List<String> workers =
                update.snapshot().entries().stream().map(Entry::text).toList();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            String key = "progress/" + partition;
            if (!workers.isEmpty() && workers.get(partition % workers.size()).equals(name)) {
                campaigns.computeIfAbsent(partition, own -> store.lead("owners/" + own, name, hold -> work(key, hold)));
            } else if (campaigns.containsKey(partition)) {
                campaigns.remove(partition).close();
            }
        }
    }

    /** Runs until the instance loses or gives up the partition, which interrupts the thread. */
    private void work(String key, Hold hold) throws InterruptedException {
        while (hold.isHeld()) {
            Optional<Entry> stored = store.get(key);
            Progress done = stored.map(Progress::decode).orElse(new Progress(name, 0, 0));
            long item = done.items() + 1; // stands for the next record of the partition
            save(key, hold, stored.map(Entry::revision).orElse(0L), new Progress(name, item, done.sum() + item));
            Thread.sleep(20);
        }
    }

    /**
     * A write whose outcome is unknown may have taken effect, or may still do so. It is safe to retry because of its
     * condition on the revision: of all attempts, at most one succeeds. That is enough here, because the worker reads
     * its progress again. A caller that must know whether its own write won needs {@code commitOnce}.
     */
    private void save(String key, Hold hold, long revision, Progress next) throws InterruptedException {
        while (hold.isHeld()) {
            try {
                store.txn()
                        .when(hold.guard(), revisionIs(key, revision))
                        .then(put(key, next.encode()))
                        .commit();
                return;
            } catch (UnknownOutcomeException e) {
                Thread.sleep(20);
            }
        }
    }

    /** Closing the store also ends the registration and the campaigns. */
    @Override
    public void close() {
        store.close();
    }

    public static void main(String[] args) throws InterruptedException {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            run(() -> Quorate.builder(member.services()).open());
        }
    }

    /** Starts three instances, and then stops one. */
    static void run(Supplier<Quorate> clients) throws InterruptedException {
        try (Quorate observer = clients.get();
                PartitionedWorker a = new PartitionedWorker("a", clients.get());
                PartitionedWorker b = new PartitionedWorker("b", clients.get())) {
            try (PartitionedWorker c = new PartitionedWorker("c", clients.get())) {
                awaitOwners(observer, "abcabc");
            }
            awaitOwners(observer, "ababab");
        }
    }

    private static void awaitOwners(Quorate observer, String expected) throws InterruptedException {
        while (true) {
            String owners = observer.list("progress/")
                    .map(Progress::decode)
                    .map(Progress::worker)
                    .reduce("", String::concat);
            if (owners.equals(expected)) {
                System.out.println("the owners of the partitions: " + owners);
                return;
            }
            Thread.sleep(20);
        }
    }
}
