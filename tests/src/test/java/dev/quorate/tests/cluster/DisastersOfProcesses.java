/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static dev.quorate.tests.cluster.SecuredCluster.PREFIX;
import static dev.quorate.tests.cluster.SecuredCluster.confirm;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.View;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.files.DurableFiles;
import dev.quorate.tests.cluster.SecuredCluster.Instance;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The tests of its base class with {@code quorated}, further disasters, and changes of a running cluster. It takes
 * minutes, so only {@code dev/test/disasters} runs it.
 */
@Timeout(1200)
class DisastersOfProcesses extends DisasterRecoveryIT {
    @Override
    boolean isEmbedded() {
        return false;
    }

    private static List<Path> files(Path folder, String suffix) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(
                            file -> Files.isRegularFile(file) && file.toString().endsWith(suffix))
                    .toList();
        }
    }

    /** Changes the first key of the cluster in those files of a member that have a suffix. */
    private static void corrupt(Instance instance, String suffix) throws IOException {
        int changes = 0;
        for (Path path : files(instance.data().resolve("member"), suffix)) {
            String content = Files.readString(path, StandardCharsets.ISO_8859_1);
            try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
                for (int at = content.indexOf("first"); at >= 0; at = content.indexOf("first", at + 1)) {
                    file.seek(at);
                    file.write('w');
                    changes++;
                }
            }
        }
        assertThat(changes).isPositive();
    }

    private void assertReplaced(Instance instance, long formerId) throws IOException {
        Conditions.retry("a new id of " + instance.name, instance::id, id -> id != 0 && id != formerId);
        cluster.assertWhole();
        assertThat(files(instance.data().resolve("member.retained"), ".wal")).isNotEmpty();
    }

    @Test
    void replacesACorruptMemberOnceAndKeepsItsData() throws Exception {
        cluster.form();
        long first = c.id();
        cluster.put("second"); // a garbled last record would count as a torn write
        c.stop();
        corrupt(c, ".wal");
        cluster.start(List.of(c));
        assertReplaced(c, first);
        Conditions.retry(
                "the report", () -> c.ctl("doctor").out(), out -> out.contains("is kept, since it is corrupt"));

        long second = c.id();
        c.stop();
        corrupt(c, ".mv.db");
        c.spawn();
        assertThat(c.awaitFailure()).contains("corrupt a second time");
        assertThat(c.id()).isEqualTo(second);
        DurableFiles.deleteTree(c.data().resolve("member.retained"));
        cluster.start(List.of(c));
        assertReplaced(c, second);

        long running = b.id();
        succeed(() -> b.ctl("defrag")); // writes the rows of rocksdb to a file
        corrupt(b, ".sst");
        cluster.put("unflushed");
        assertThat(b.ctl("defrag").exitCode()).isNotZero();
        assertReplaced(b, running);
    }

    @Test
    void continuesFromALearnerThatHasTheNewestLog() throws Exception {
        cluster.form();
        cluster.start(List.of(d));
        a.stop();
        long last = cluster.put("last");
        d.awaitKeys();
        cluster.lose(List.of(b, c));
        a.spawn();
        Conditions.retry("a call of d", a::recover, result -> result.err().contains("d has a newer log"));
        assertRefused(a, "d has a newer log");

        assertThat(d.recover(YES).out()).contains("Wrote", "--initial-snapshot");
        List<Path> exported = files(d.data(), "Z.db");
        assertThat(exported).hasSize(1);
        cluster.lose(List.of(a));
        cluster.start(cluster.seeds, "initial-snapshot=" + exported.get(0));
        cluster.assertWhole(d);
        cluster.assertCompacted(last + 1);
    }

    @Test
    void rejoinsAndRecoversAnEmbeddedSeed() throws Exception {
        c.embedded = true;
        cluster.form();
        Quorate store = c.store();
        try (View view = store.view(PREFIX)) {
            long former = c.id();
            succeed(() -> a.ctl("member", "remove", Long.toHexString(former)));
            Conditions.retry("a new id", c::id, id -> id != 0 && id != former);
            cluster.assertWhole();
            awaitKeys(view);

            c.lead();
            cluster.lose(List.of(a, b));
            succeed(c::recover);
            assertThat(c.recover(YES).out()).contains("Recovered");
            confirm(() -> store.put(PREFIX + "embedded", ""));
            cluster.keys.add("embedded");
            cluster.start(List.of(a, b));
            cluster.assertWhole();
            awaitKeys(view);
        }
    }

    @Test
    void bootstrapsFromASnapshotOfEtcd() throws Exception {
        cluster.seeds = List.of(d);
        d.startEtcd();
        cluster.enableAuth(d);
        long last = cluster.put("from etcd");
        Path snapshot = save(d, work.resolve("etcd.db"));
        d.kill();

        cluster.seeds = List.of(a, b, c);
        b.embedded = true;
        b.spawn("initial-snapshot=" + snapshot);
        cluster.start(List.of(a, c));
        cluster.assertWhole();
        cluster.assertCompacted(last + 1);
    }

    @Test
    void changesToHttpsWhileAClientWrites() throws Exception {
        cluster.peerScheme = "http";
        cluster.form();
        List<Long> ids = cluster.seeds.stream().map(Instance::id).toList();
        Set<String> confirmed = ConcurrentHashMap.newKeySet();
        AtomicBoolean writing = new AtomicBoolean(true);
        try (Quorate client = cluster.openApplication()) {
            Thread writer =
                    new Thread(() -> AutopilotProgram.write(client, "w", writing::get, confirmed::add), "writer");
            writer.start();
            try {
                cluster.peerScheme = "https";
                for (Instance seed : cluster.seeds) {
                    String id = Long.toHexString(seed.id());
                    succeed(() -> seed.ctl("member", "update", id, "--peer-urls=" + seed.peerUrl()));
                    awaitMore(confirmed);
                    seed.stop();
                    awaitMore(confirmed);
                    cluster.start(List.of(seed));
                    awaitMore(confirmed);
                }
            } finally {
                writing.set(false);
                writer.join();
            }
            assertThat(confirm(() ->
                            client.list(AutopilotProgram.PREFIX).map(Entry::key).toList()))
                    .containsAll(confirmed);
        }
        assertThat(cluster.seeds).extracting(Instance::id).isEqualTo(ids);
        assertThat(cluster.members())
                .allMatch(member -> member.peerUrls().get(0).startsWith("https:"));
        cluster.lose(List.of(c)); // only a verified peer may join
        cluster.start(List.of(c));
        cluster.assertWhole();
    }

    private static void awaitMore(Set<String> confirmed) {
        int before = confirmed.size();
        Conditions.await("further confirmed writes", () -> confirmed.size() > before + 1);
    }

    @Test
    void growsToFiveSeedsAndShrinksToOne() throws Exception {
        cluster.seeds = List.of(a);
        cluster.form();
        for (int count : List.of(3, 5, 3, 1)) {
            List<Instance> former = cluster.seeds;
            cluster.seeds = cluster.all.subList(0, count);
            for (int i = former.size() - 1; i >= 0; i--) { // as a StatefulSet does
                former.get(i).stop();
                cluster.start(List.of(former.get(i)));
            }
            cluster.start(cluster.seeds.subList(Math.min(count, former.size()), count));
            for (Instance surplus : former.subList(Math.min(count, former.size()), former.size())) {
                String id = Long.toHexString(surplus.id());
                Conditions.retry(
                        "the removal of " + surplus.name,
                        () -> a.ctl("member", "remove", id),
                        result -> result.exitCode() == 0 || result.err().contains("member not found"));
                surplus.kill();
            }
            cluster.assertWhole();
        }
    }
}
