/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.quorate.Entry;
import dev.quorate.LeaderTask;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The last writes and the exceptions of a leader's task that is told to stop. */
abstract class StopCases extends QuorateCases {
    private static final Duration HOUR = Duration.ofHours(1);

    private final Quorate client = another(builder -> builder.ttl(HOUR).timeLimit(HOUR));
    private final Quorate part = client.namespace(prefix);
    private final CompletableFuture<Boolean> working = new CompletableFuture<>();

    enum Closed {
        CAMPAIGN,
        NAMESPACE,
        STORE
    }

    StopCases(QuorateContract target) {
        super(target);
    }

    /** Stops a task once it works, and returns the messages about it. */
    private List<String> stop(Closed closed, LeaderTask task) {
        try (LibraryLog log = new LibraryLog("the candidate of \"" + prefix)) {
            Subscription campaign = part.lead("owner", "", task);
            get(working);
            switch (closed) {
                case CAMPAIGN -> campaign.close();
                case NAMESPACE -> part.close();
                case STORE -> client.close();
            }
            assertThat(store.leader(key("owner"))).isEmpty();
            return log.records.stream().map(record -> record.getMessage()).toList();
        }
    }

    private void awaitInterrupt() throws InterruptedException {
        working.complete(true);
        new CountDownLatch(1).await();
    }

    @ParameterizedTest
    @EnumSource
    void aBusyTaskSavesItsLastOffset(Closed closed) {
        AtomicInteger offset = new AtomicInteger();
        CompletableFuture<Boolean> flag = new CompletableFuture<>();
        List<String> messages = stop(closed, hold -> {
            while (!Thread.currentThread().isInterrupted()) {
                part.txn().when(hold.guard()).then(Txn.put("busy", "")).commit();
                offset.incrementAndGet();
                working.complete(true);
            }
            part.txn().when(hold.guard()).thenPut("expiring", "", HOUR).commit();
            part.txn()
                    .when(hold.guard())
                    .then(Txn.put("offset", offset.toString()))
                    .commitOnce("receipt", HOUR);
            hold.publish("stopped");
            flag.complete(Thread.currentThread().isInterrupted());
        });
        assertThat(messages).isEmpty();
        assertThat(flag).isCompletedWithValue(true);
        assertThat(store.get(key("offset")).map(Entry::text)).hasValue(offset.toString());
        assertThat(store.get(key("busy")).map(Entry::version)).hasValue(offset.longValue());
        assertThat(store.get(key("expiring"))).isPresent();
    }

    @ParameterizedTest
    @EnumSource
    void aFencedStoreMakesEachKindOfLastWrite(Closed closed) {
        CompletableFuture<Boolean> flag = new CompletableFuture<>();
        List<String> messages = stop(closed, hold -> {
            Quorate fenced = part.fencedBy(hold).namespace("last/");
            while (!Thread.currentThread().isInterrupted()) {
                fenced.update("busy", _ -> "");
                working.complete(true);
            }
            fenced.put("put", "1");
            assertThat(fenced.add("put", 1)).isEqualTo(2);
            fenced.put("expiring", "", HOUR);
            fenced.delete("busy");
            fenced.compareAndSet("set", null, "", HOUR);
            fenced.updateKeepingTtl("updated", HOUR, _ -> String.valueOf(fenced.put("nested", "")));
            fenced.update("once", "receipt", HOUR, _ -> "");
            fenced.txn().then(Txn.delete("put")).commitOnce("receipt of the deletion", HOUR);
            flag.complete(Thread.currentThread().isInterrupted());
        });
        assertThat(messages).isEmpty();
        assertThat(flag).isCompletedWithValue(true);
        assertThat(store.namespace(key("last/")).keys(""))
                .containsExactly("expiring", "nested", "once", "receipt", "receipt of the deletion", "set", "updated");
    }

    @ParameterizedTest
    @EnumSource
    void aTaskMayUseTheStoreUntilItReturns(Closed closed) {
        List<String> messages = stop(closed, _ -> {
            try {
                awaitInterrupt();
            } finally {
                part.lock("last").close();
                part.register("registered", "");
                get(CompletableFuture.supplyAsync(() -> part.put("by another thread", ""), Thread::startVirtualThread));
            }
        });
        assertThat(messages).isEmpty();
        assertThat(store.get(key("by another thread"))).isPresent();
        if (closed != Closed.CAMPAIGN) {
            assertThat(store.get(key("registered"))).isEmpty();
            assertThatIllegalStateException().isThrownBy(() -> part.get("any"));
        }
    }

    @ParameterizedTest
    @EnumSource
    void aWriteThatTheInterruptPreventsIsLogged(Closed closed) {
        List<String> messages = stop(closed, _ -> {
            try {
                awaitInterrupt();
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                part.put("unguarded", "");
            }
        });
        assertThat(messages).singleElement().asString().contains("its task has failed", "interrupted");
        assertThat(store.get(key("unguarded"))).isEmpty();
    }
}
