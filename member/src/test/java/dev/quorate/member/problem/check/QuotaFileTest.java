/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import static dev.quorate.member.app.TestMember.get;
import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.member.app.TestMember;
import dev.quorate.member.apply.PrefixQuotas;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.Pools;
import dev.quorate.member.runtime.SystemClock;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reloads of the rules file, and the problems of the quotas, on one member. */
class QuotaFileTest {
    private final TestMember test = new TestMember(voter(1));
    private final PrefixQuotas quotas = test.member.state().prefixQuotas();

    @TempDir
    Path folder;

    @AfterEach
    void stop() {
        assertThat(test.fault).isNotDone();
        test.close();
    }

    private QuotaFile open(Path path, String rules) throws IOException {
        test.log.lead(1);
        QuotaFile file = new QuotaFile(Files.writeString(path, "end"));
        Files.writeString(path, rules);
        file.reload(quotas, Metrics.NONE);
        return file;
    }

    private CompletableFuture<?> put(String key) {
        return test.services().kv().put(PutRequest.of(Bytes.utf8(key), Bytes.EMPTY));
    }

    private List<String> causes(QuotaFile file) {
        file.reload(quotas, Metrics.NONE);
        return file.problems(quotas, 0).stream().map(Problem::cause).toList();
    }

    @Test
    void keepsTheEarlierRulesWhileTheFileIsWrongOrMissing() throws IOException {
        Path path = folder.resolve("rules");
        String rules = "reject prefix /a/ keys=100\nend";
        QuotaFile file = open(path, rules);
        String fingerprint = quotas.report(List.of()).fingerprint();

        Files.writeString(path, "reject prefix /a/ keys=1");
        assertThat(causes(file)).singleElement().asString().contains("line 2: the file is incomplete");
        Files.delete(path);
        assertThat(causes(file)).singleElement().asString().contains("missing");
        assertThat(quotas.report(List.of()).fingerprint()).isNotEmpty().isEqualTo(fingerprint);

        Files.writeString(path, rules);
        assertThat(causes(file)).isEmpty();
        Files.writeString(path, "end");
        assertThat(causes(file)).isEmpty();
        assertThat(quotas.hasRules()).isFalse();
    }

    @Test
    void reportsAFileThatIsEmptiedBeforeTheFirstReload() throws IOException {
        Path path = folder.resolve("rules");
        QuotaFile file = new QuotaFile(Files.writeString(path, "end"));
        Files.writeString(path, "");

        assertThat(causes(file)).singleElement().asString().contains("the file is incomplete");
    }

    @Test
    void triesTheReloadAgainIfItsPoolIsFull() throws IOException {
        List<Runnable> timed = new ArrayList<>();
        ScheduledExecutorService timer = (ScheduledExecutorService) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ScheduledExecutorService.class}, (self, method, all) -> {
                    timed.add((Runnable) all[0]);
                    return null;
                });
        AtomicBoolean full = new AtomicBoolean(true);
        Executor pool = task -> {
            if (full.getAndSet(false)) {
                throw new RejectedExecutionException();
            }
            task.run();
        };
        Pools pools = new Pools(pool, pool, pool, pool, pool);
        Path path = Files.writeString(folder.resolve("rules"), "end");
        try (ProblemList problems = new ProblemList(new SystemClock(), Metrics.NONE)) {
            FaultHandler faults = test.fault::complete;
            Environment environment = new Environment(
                    new SystemClock(),
                    Metrics.NONE,
                    timer,
                    pools,
                    null,
                    null,
                    null,
                    faults,
                    MemoryBudget.ofJvm(),
                    problems);
            new QuotaFile(path).watch(quotas, environment);
            Files.writeString(path, "warn prefix / keys=1\nend");

            timed.get(0).run(); // an exception on the timer would stop the member
            timed.get(0).run();
        }

        assertThat(quotas.hasRules()).isTrue();
    }

    @Test
    void warnsOfTheFirstKeyIfNoneIsAllowed() throws IOException {
        QuotaFile file = open(folder.resolve("rules"), "warn prefix /a/ keys=0\nend");
        assertThat(causes(file)).isEmpty();
        get(put("/a/k"));

        assertThat(causes(file)).hasSize(1);
    }

    @Test
    void shortensALongChildInTheDetails() throws IOException {
        QuotaFile file = open(folder.resolve("rules"), "reject each-child /a/ keys=1\nend");
        get(put("/a/" + " ".repeat(100_000) + "/k"));

        assertThat(file.problems(quotas, 0).get(0).details().length()).isLessThan(600);
    }

    @Test
    void namesThePrefixOnlyInTheErrorAndTheDetails() throws IOException {
        QuotaFile file = open(folder.resolve("rules"), "warn prefix / keys=1\nreject each-child /a/ keys=1\nend");
        get(put("/a/secret/1"));
        get(put("/a/other/1"));

        assertThatThrownBy(() -> get(put("/a/secret/2")))
                .rootCause()
                .hasMessageStartingWith("etcdserver: prefix quota exceeded: /a/secret/ is limited to 1 keys")
                .matches(e -> e instanceof EtcdException known && !known.isOutcomeUnknown());
        assertThat(causes(file))
                .containsExactly(
                        "the prefix quota on line 2 has rejected writes in the last minute",
                        "the prefix quota on line 1 is at 200 % of its limit");
        assertThat(file.problems(quotas, 0).get(0).details()).isEqualTo("/a/secret/ has 1 of 1 keys and 11 bytes");
    }
}
