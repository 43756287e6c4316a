/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.files.DurableFiles;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.schema.Buckets;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.datadir.StoreFolders;
import dev.quorate.server.datadir.Volume;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The conversion of a store at the startup, between h2 and an engine that the program passes. */
class EngineSwapTest {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final Other OTHER = new Other(folder -> {});

    @TempDir
    Path data;

    /** h2 under another name. The action runs before a store is opened for reading. */
    private record Other(Consumer<Path> beforeReading) implements StorageEngineProvider {
        @Override
        public String name() {
            return "other";
        }

        @Override
        public boolean durable() {
            return true;
        }

        @Override
        public StorageEngine open(Path folder, List<Bucket> buckets) {
            return StorageEngines.named("h2").open(folder, buckets);
        }

        @Override
        public StorageEngine openReadOnly(Path folder, List<Bucket> buckets) {
            beforeReading.accept(folder);
            return StorageEngines.named("h2").openReadOnly(folder, buckets);
        }
    }

    @BeforeEach
    void writeStore() {
        try (EmbeddedMember member = EmbeddedMember.on(data).start()) {
            member.kv().put(PutRequest.of(KEY, Bytes.utf8("kept"))).join();
        }
    }

    private EmbeddedMember.Builder toOther() {
        return EmbeddedMember.on(data).storage(OTHER);
    }

    private void assertServes(EmbeddedMember.Builder builder, String engine) {
        try (EmbeddedMember member = builder.start()) {
            assertThat(member.kv().range(RangeRequest.of(KEY)).join().kvs())
                    .extracting(stored -> stored.value().toUtf8())
                    .containsExactly("kept");
        }
        assertThat(data.resolve("member").toFile().list((parent, name) -> name.matches("(store|discard)-.*")))
                .containsExactly("store-" + engine);
    }

    private void assertKeepsOldStore(ThrowingCallable start, String... reasons) {
        assertThatThrownBy(start)
                .isInstanceOf(BootException.class)
                .hasMessageContainingAll(reasons)
                .hasMessageContaining("set storage to h2")
                .hasNoCause();
        assertThat(DataDir.storedEngines(data)).containsExactly("h2");
        assertThat(data.resolve("member/store-other")).doesNotExist();
    }

    @Test
    void convertsToAPassedEngineAndBackByASetting() {
        assertServes(toOther(), "other");
        assertServes(toOther().settings(Map.of("storage", "h2")), "h2");
    }

    @Test
    void doesNotConvertToTheEngineOfAConfiguration() {
        EmbeddedMember.Builder builder =
                toOther().storage("h2").configure(config -> config.with(Flags.STORAGE, "other"));
        assertKeepsOldStore(builder::start, "holds a store of h2, not of other");
    }

    @Test
    void doesNotConvertAtARestart() throws IOException {
        EmbeddedMember.Builder builder = toOther();
        try (MemberSeries series =
                new MemberSeries(builder.completeSettings(), builder.completeAdapters(), EmbeddedMember.Builder::run)) {
            series.launch(new StartWaits()).close();
            Files.move(data.resolve("member/store-other"), data.resolve("member/store-h2"));
            assertKeepsOldStore(() -> series.launch(new StartWaits()).close(), "holds a store of h2, not of other");
        }
        assertServes(builder, "other");
    }

    @Test
    void refusesSeveralStores() throws IOException {
        Files.writeString(
                Files.createDirectory(data.resolve("member/store-third")).resolve("file"), "rows");
        assertThatThrownBy(toOther()::start).hasMessageContaining("holds several stores");
        assertThat(DataDir.storedEngines(data)).containsExactly("h2", "third");
    }

    @Test
    void refusesAMissingWal() throws IOException {
        DurableFiles.deleteTree(data.resolve("member/wal"));
        assertKeepsOldStore(toOther()::start, "set wal-dir");
    }

    @Test
    void refusesAnOutdatedWalDirAsEveryStartupDoes(@TempDir Path outdated) throws IOException {
        try (Stream<Path> files = Files.list(data.resolve("member/wal"))) {
            for (Path wal :
                    files.filter(file -> file.toString().endsWith(".wal")).toList()) {
                Files.copy(wal, outdated.resolve(wal.getFileName()));
            }
        }
        try (EmbeddedMember member =
                EmbeddedMember.on(data).settings(Map.of("snapshot-count", "1")).start()) {
            Path snap = data.resolve("member/snap");
            for (int puts = 0; StoreFolders.suffixes(snap, "").size() < 2; puts++) { // the WAL then names the first
                assertThat(puts).as("writes until two snapshots").isLessThan(10_000);
                member.kv().put(PutRequest.of(KEY, Bytes.utf8("kept"))).join();
            }
        }
        assertThatThrownBy(toOther().settings(Map.of("wal-dir", outdated.toString()))::start)
                .hasMessageContaining("start without --wal-dir");
        assertServes(EmbeddedMember.on(data), "h2");
    }

    @Test
    void refusesACorruptWalWithoutMovingTheDataOfTheAutopilot() throws IOException {
        EmbeddedMember.Builder builder = toOther().settings(Map.of("autopilot", "true"));
        try (Stream<Path> files = Files.list(data.resolve("member/wal"))) {
            Path wal = files.filter(file -> file.toString().endsWith(".wal"))
                    .findFirst()
                    .orElseThrow();
            try (RandomAccessFile file = new RandomAccessFile(wal.toFile(), "rw")) {
                file.seek(40);
                file.writeLong(-1);
            }
        }
        assertKeepsOldStore(builder::start, ".wal");
        assertThat(data.toFile().list()).containsExactly("member");
    }

    @Test
    void keepsTheOldStoreNearTheQuota() {
        assertKeepsOldStore(toOther().quotaBytes(1000)::start, "raise quota-backend-bytes");
        assertServes(toOther().quotaBytes(-1), "other");
    }

    @Test
    void keepsTheOldStoreWithoutRoomForAWalFile() {
        EmbeddedMember.Builder builder = toOther();
        Adapters full = builder.completeAdapters().with(Volume.class, new Volume(0, () -> 1 << 20));
        assertKeepsOldStore(
                () -> EmbeddedMember.Builder.run(builder.completeSettings(), full, new StartWaits(), null)
                        .close(),
                "the working space of other (",
                "free some space");
        assertServes(EmbeddedMember.on(data).storage("h2"), "h2");
    }

    @Test
    void keepsTheOldStoreIfTheNewOneDiffers() {
        Other faulty = new Other(folder -> {
            try (StorageEngine store = OTHER.open(folder, Buckets.ALL)) {
                WriteBatch batch = new WriteBatch();
                batch.put(Buckets.META, KEY, KEY);
                store.write(batch, StoreReplacement.storedIndex(store));
                store.flush();
            }
        });
        assertKeepsOldStore(EmbeddedMember.on(data).storage(faulty)::start, "differs from its source");
        assertServes(EmbeddedMember.on(data), "h2");
    }

    @Test
    void holdsTheLockAndRespectsThatOfAnotherMember() {
        try (EmbeddedMember running = EmbeddedMember.on(data).start()) {
            assertThatThrownBy(toOther()::start)
                    .isInstanceOfSatisfying(
                            BootException.class, e -> assertThat(e.isInUse()).isTrue());
            running.kv().range(RangeRequest.of(KEY)).join();
        }
        Other intruded = new Other(folder ->
                assertThatThrownBy(() -> DataDir.open(data, null).close()).hasMessageContaining("is in use"));
        assertServes(EmbeddedMember.on(data).storage(intruded), "other");
    }

    @Test
    void namesTheConversionWhenTheStartLimitExpires() {
        CompletableFuture<StartWaits> starting = new CompletableFuture<>();
        CompletableFuture<Boolean> converting = new CompletableFuture<>();
        EmbeddedMember.Builder builder = EmbeddedMember.on(data).storage(new Other(folder -> {
            if (converting.complete(true)) {
                assertThatThrownBy(() -> starting.join().await(EngineSwapTest::awaitInterrupt))
                        .hasMessageContaining("abandoned");
            }
        }));
        StartupWait start = new StartupWait(waits -> {
            starting.complete(waits);
            return builder.run(waits);
        });
        converting.orTimeout(1, TimeUnit.MINUTES).join();
        assertThatThrownBy(() -> start.awaitReady(Duration.ofMillis(1)))
                .hasMessageContaining("the conversion of its store from h2 to other");
        assertThat(DataDir.storedEngines(data)).containsExactly("other");
        assertServes(toOther(), "other");
    }

    private static boolean awaitInterrupt() {
        try {
            return new CountDownLatch(1).await(1, TimeUnit.MINUTES);
        } catch (InterruptedException expected) {
            return true;
        }
    }
}
