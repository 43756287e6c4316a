/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.storage.StorageException;
import dev.quorate.member.transfer.OutgoingSnapshot;
import dev.quorate.member.transfer.TransferProgress;
import dev.quorate.raft.spi.NoPeerCalls;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InitialCluster;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A storage failure stops the member, whichever thread it occurs on. */
class FailingStorageTest {
    private static final Bytes KEY = Bytes.utf8("key");

    private final StorageException planted = new StorageException("planted", null);
    private final TestMember test = new TestMember(TestMember.voter(1));

    @BeforeEach
    void lead() {
        test.log.lead(1);
        put();
        put();
    }

    @AfterEach
    void close() {
        test.broken = null;
        test.close();
    }

    private void put() {
        TestMember.get(test.services().kv().put(PutRequest.of(KEY, KEY)));
    }

    private void assertFailed() {
        assertThat(TestMember.get(test.fault)).isSameAs(planted);
    }

    @Test
    void compactorFailureStopsTheMember() {
        CountDownLatch broken = new CountDownLatch(1);
        test.threads
                .timer()
                .schedule(
                        () -> {
                            broken.await(); // delays the physical compaction
                            return null;
                        },
                        0,
                        TimeUnit.NANOSECONDS);
        TestMember.get(test.services().kv().compact(new CompactionRequest(3, false)));
        test.broken = planted;
        broken.countDown();
        assertFailed();
    }

    @Test
    void watchDispatcherFailureStopsTheMember() {
        // Dispatches the current events, so that the watch below has to read its start revision from storage.
        test.member.dispatchWatchEvents();
        WatchStream stream = test.services().watches().open(() -> {});
        stream.create(WatchCreateRequest.of(KeyRange.single(KEY)).from(2));
        test.broken = planted;
        assertThatThrownBy(test.member::dispatchWatchEvents).isSameAs(planted);
    }

    @ParameterizedTest
    @CsvSource({
        "true, m1 m2 m3, true, true",
        "true, m2, true, true",
        "true, m1, true, false",
        "false, m1 m2 m3, true, false",
        "true, m1 m2 m3, false, false"
    })
    void defragmentationFailureStopsOnlyACorruptMemberThatCanBeReplaced(
            boolean autopilot, String seeds, boolean corrupt, boolean stops) {
        InitialCluster members = InitialCluster.parse(seeds.replaceAll("(m\\d) ?", "$1=http://$1:2380,"));
        try (TestMember other = new TestMember(
                config ->
                        config.with(Flags.INITIAL_CLUSTER, Optional.of(members)).with(Flags.AUTOPILOT, autopilot),
                TestMember.voter(1))) {
            other.broken = corrupt ? new StorageException("planted", new ChecksumException("planted", null)) : planted;
            CompletableFuture<?> defragmentation =
                    other.services().maintenance().defragment();
            other.broken = null;
            assertThat(defragmentation).isCompletedExceptionally();
            assertThat(other.fault.thenApply(ChecksumException::isIn).getNow(false))
                    .isEqualTo(stops);
            assertThat(other.fault.isDone()).isEqualTo(stops);
        }
    }

    @Test
    void snapshotForAFollowerReportsItsFailure() {
        SnapshotFormat format = (SnapshotFormat) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {SnapshotFormat.class}, (proxy, method, arguments) -> {
                    throw planted;
                });
        try (OutgoingSnapshot snapshot = new OutgoingSnapshot(
                test.engine.snapshot(),
                0,
                format,
                new NoPeerCalls(),
                new TransferProgress(() -> 0),
                () -> {},
                test.fault::complete)) {
            assertThatThrownBy(snapshot::open).hasCause(planted);
        }
        assertFailed();
    }

    @Test
    void readFailureStopsTheMember() {
        test.broken = planted;
        CompletableFuture<?> read = test.services().kv().range(RangeRequest.of(KEY));
        assertFailed();
        assertThat(read).isCompletedExceptionally();
    }
}
