/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static dev.quorate.tests.cluster.SecuredCluster.PREFIX;
import static dev.quorate.tests.cluster.SecuredCluster.confirm;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.CompactedException;
import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.View;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.cluster.SecuredCluster.Instance;
import dev.quorate.tests.datadir.FileTree;
import dev.quorate.tests.harness.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * A lost quorum and a lost cluster, with mTLS, authentication and the real {@code quoratectl}. The instances are
 * embedded stores; {@link DisastersOfProcesses} runs the same tests with processes.
 */
@Timeout(600)
class DisasterRecoveryIT {
    static final String YES = "--yes";

    @TempDir
    Path work;

    SecuredCluster cluster;
    Instance a;
    Instance b;
    Instance c;
    Instance d;

    @RegisterExtension
    final AfterTestExecutionCallback report = context -> {
        if (context.getExecutionException().isPresent()) {
            System.out.println(cluster.logs());
        }
    };

    boolean isEmbedded() {
        return true;
    }

    @BeforeEach
    void create() {
        cluster = new SecuredCluster(work, isEmbedded());
        a = cluster.a;
        b = cluster.b;
        c = cluster.c;
        d = cluster.d;
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    static String succeed(Conditions.Attempt<Program> command) {
        return Conditions.retry("the success of a command", command, result -> result.exitCode() == 0)
                .out();
    }

    private static boolean writeGuarded(Quorate client, Hold hold) {
        return confirm(() -> client.txn()
                .when(hold.guard())
                .then(Txn.put("guarded", ""))
                .commit()
                .succeeded());
    }

    void awaitKeys(View view) {
        cluster.awaitKeys("the view", () -> view.snapshot().entries().stream().map(Entry::key));
    }

    private static void assertEndsCompacted(Subscription watch) {
        assertThatThrownBy(() -> watch.ended().toCompletableFuture().get(2, TimeUnit.MINUTES))
                .hasCauseInstanceOf(CompactedException.class);
    }

    /** Checks that a lock which the store lacks is lost and fenced, and returns its successor. */
    private static Hold assertFenced(Quorate client, Hold former, String name) {
        Hold next = confirm(() -> client.lock(name));
        assertThat(next.token()).isGreaterThan(former.token());
        assertThat(writeGuarded(client, former)).isFalse();
        assertThat(writeGuarded(client, next)).isTrue();
        Conditions.await("the loss of the lock", () -> !former.isHeld());
        return next;
    }

    static void assertRefused(Instance instance, String reason) {
        Conditions.retry(
                "the refusal \"" + reason + "\"",
                () -> {
                    Program result = instance.recover(YES);
                    assertThat(result.exitCode()).as("%s", result).isNotZero();
                    return result;
                },
                result -> result.err().contains(reason));
    }

    private void assertEtcdReplaces(Instance instance) throws Exception {
        instance.stop();
        instance.startEtcd();
        cluster.assertWhole();
    }

    @Test
    void recoversFromARunningAndFromAStoppedSurvivor() throws Exception {
        cluster.form();
        cluster.start(List.of(d));
        assertRefused(b, "has a leader");
        try (Quorate client = cluster.openApplication();
                View view = client.view(PREFIX);
                Subscription watch = client.watch(PREFIX, changes -> {})) {
            Hold kept = confirm(() -> client.lock("kept"));
            long before = cluster.put("before");
            a.lead();
            cluster.lose(List.of(b, c));
            b.spawn();
            succeed(a::recover); // once the leader has stepped down
            FileTree log = FileTree.read(a.data().resolve("member/wal"));
            assertThat(succeed(a::recover)).contains("c does not answer", "Nothing was changed");
            assertThat(FileTree.read(a.data().resolve("member/wal"))).isEqualTo(log);

            assertThat(a.recover(YES).out()).contains("Recovered");
            c.spawn();
            cluster.assertWhole(d);
            cluster.assertCompacted(before + 1);
            assertEndsCompacted(watch);
            awaitKeys(view);
            assertThat(writeGuarded(client, kept)).isTrue();
            assertThat(kept.isHeld()).isTrue();

            d.stop();
            a.stop();
            Hold lost = confirm(() -> client.lock("lost"));
            long unknown = cluster.put("lost");
            awaitKeys(view);
            cluster.keys.remove("lost");
            cluster.lose(List.of(b, c));
            FileTree stopped = FileTree.read(a.data());
            assertThat(a.recover().out()).contains("The instance is stopped", "Nothing was changed");
            assertThat(FileTree.read(a.data())).isEqualTo(stopped);

            assertThat(a.recover(YES).out()).contains("Start it within");
            cluster.start(cluster.seeds);
            cluster.assertWhole();
            cluster.assertCompacted(unknown + 1);
            awaitKeys(view);
            assertFenced(client, lost, "lost").close();
            kept.close();
        }
        assertEtcdReplaces(a);
    }

    Path save(Instance instance, Path file) {
        succeed(() -> instance.ctl("snapshot", "save", file.toString()));
        return file;
    }

    @Test
    void bootstrapsTwiceFromOneBackup() throws Exception {
        Path older = Files.createDirectory(work.resolve("older"));
        Path newer = Files.createDirectory(work.resolve("newer"));
        cluster.form();
        save(b, older.resolve("backup-2026-05-02T06-00-00Z.db"));
        cluster.put("saved");
        Path backup = save(c, newer.resolve("backup-2026-05-01T06-00-00Z.db"));
        List<String> saved = List.copyOf(cluster.keys);
        try (Quorate client = cluster.openApplication();
                View view = client.view(PREFIX)) {
            Hold hold = confirm(() -> client.lock("lock"));
            for (Path setting : List.of(newer, backup)) {
                try (Subscription watch = confirm(() -> client.watch(PREFIX, changes -> {}))) {
                    long lost = cluster.put("lost");
                    awaitKeys(view);
                    cluster.lose(cluster.seeds);
                    cluster.keys.retainAll(saved);

                    a.spawn("initial-snapshot=" + setting);
                    cluster.start(List.of(b, c), "initial-snapshot=" + older);
                    cluster.assertWhole();
                    cluster.assertCompacted(lost + 1);
                    assertEndsCompacted(watch);
                }
                awaitKeys(view);
                hold = assertFenced(client, hold, "lock");
            }
            hold.close();
        }
        cluster.seeds.forEach(Instance::kill);
        cluster.start(cluster.seeds, "initial-snapshot=" + backup); // the setting has stayed
        cluster.assertWhole();
        assertEtcdReplaces(a);
    }
}
