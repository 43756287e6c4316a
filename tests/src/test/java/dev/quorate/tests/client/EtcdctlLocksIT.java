/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.api.waiting.Conditions.await;
import static dev.quorate.tests.client.Results.get;
import static dev.quorate.tests.client.Results.take;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Hold;
import dev.quorate.LeaderTask;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The Java API and real etcdctl wait in the same queues, on Quorate and on real etcd. */
@Timeout(120)
class EtcdctlLocksIT {
    private final Path etcdctl = TestPrograms.etcdProgramOrSkip("etcdctl");
    private final List<Process> processes = new ArrayList<>();

    @TempDir
    Path work;

    @AfterEach
    void stop() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    @ParameterizedTest
    @ValueSource(strings = {"quorate", "etcd"})
    void excludeEachOther(String kind) throws Exception {
        Path program = kind.equals("etcd") ? TestPrograms.etcdProgramOrSkip("etcd") : TestPrograms.quorate();
        try (ServerProcess server = ServerProcess.start(program, work, List.of());
                Quorate store = Quorate.builder("http://" + server.endpoint())
                        .ttl(Duration.ofMinutes(10))
                        .open()) {
            locks(store, server.endpoint());
            elections(store, server.endpoint());
        }
    }

    private void locks(Quorate store, String endpoint) throws Exception {
        Hold first = store.lock("m");
        Process other = start(endpoint, "lock", "m", "--ttl=600");
        awaitTwoKeys(store, "m/");
        assertThat(store.tryLock("m", Duration.ofMillis(300))).isEmpty(); // also gives etcdctl time to be wrong
        assertThat(output("lock")).isEmpty();
        first.close();
        await("the lock of etcdctl", () -> output("lock").startsWith("m/"));

        await("one key", () -> store.list("m/").count() == 1);
        FutureTask<Hold> waiter = new FutureTask<>(() -> store.lock("m"));
        new Thread(waiter).start();
        awaitTwoKeys(store, "m/");
        assertThat(store.tryLock("m", Duration.ofMillis(300))).isEmpty();
        assertThat(waiter).isNotDone();
        other.destroy();
        try (Hold second = get(waiter)) {
            assertThat(second.token()).isGreaterThan(first.token());
        }
    }

    private void elections(Quorate store, String endpoint) throws Exception {
        BlockingQueue<Hold> terms = new LinkedBlockingQueue<>();
        LeaderTask task = hold -> {
            terms.add(hold);
            new CountDownLatch(1).await();
        };
        Subscription first = store.lead("e", "java", task);
        take(terms);
        Process other = start(endpoint, "elect", "e", "go");
        awaitTwoKeys(store, "e/");
        assertThat(store.tryLock("e", Duration.ofMillis(300))).isEmpty();
        assertThat(output("elect")).isEmpty();
        first.close();
        await("the election of etcdctl", () -> output("elect").endsWith("\ngo\n"));

        await("one key", () -> store.list("e/").count() == 1);
        store.lead("e", "java", task);
        awaitTwoKeys(store, "e/");
        assertThat(terms.poll(300, TimeUnit.MILLISECONDS)).isNull();
        other.destroy();
        assertThat(take(terms).isHeld()).isTrue();
        assertThat(get(store.services().elections().leader(Bytes.utf8("e")))
                        .kv()
                        .value()
                        .toUtf8())
                .isEqualTo("java");
    }

    private static void awaitTwoKeys(Quorate store, String prefix) {
        await("two keys under " + prefix, () -> store.list(prefix).count() == 2);
    }

    private Process start(String endpoint, String command, String name, String argument) throws IOException {
        Process process = new ProcessBuilder(etcdctl.toString(), "--endpoints=" + endpoint, command, name, argument)
                .redirectOutput(work.resolve(command + ".out").toFile())
                .redirectError(work.resolve(command + ".err").toFile())
                .start();
        processes.add(process);
        return process;
    }

    private String output(String command) throws IOException {
        return Files.readString(work.resolve(command + ".out"));
    }
}
