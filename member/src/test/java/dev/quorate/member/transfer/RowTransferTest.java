/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.snapshot.SnapshotImage;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.api.testing.FileTrace;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The choice of the form, the checks of a stream of rows, and the report of its progress. */
class RowTransferTest {
    private static final long INDEX = 7;
    private static final Bytes KEY = Bytes.utf8("key");

    private final MapStorageEngine source = new MapStorageEngine(Buckets.ALL);
    private final MapStorageEngine target = new MapStorageEngine(Buckets.ALL);
    private long nowNanos;
    private final TransferProgress progress = new TransferProgress(() -> nowNanos);

    @TempDir
    Path folder;

    private record Follower(CompletionStage<Bytes> answer) implements PeerCalls {
        @Override
        public CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos) {
            return answer;
        }

        @Override
        public void handle(String name, Handler handler) {}
    }

    private static final class NoLayout implements SnapshotFormat {
        @Override
        public SnapshotImage image(StorageReader state, List<Bucket> buckets) {
            throw new AssertionError("the rows are read for a layout");
        }

        @Override
        public SnapshotFile open(Path file) {
            throw new SnapshotException("not a file of etcd", null);
        }
    }

    private OutgoingSnapshot outgoing(CompletionStage<Bytes> answer) {
        return new OutgoingSnapshot(
                source.snapshot(), 0, new NoLayout(), new Follower(answer), progress, () -> {}, cause -> {});
    }

    private static CompletionStage<Bytes> failed(Reason reason) {
        return CompletableFuture.failedFuture(new PeerCallException(reason, "planted"));
    }

    private byte[] stream(int valueBytes) throws IOException {
        source.write(
                new WriteBatch()
                        .put(Buckets.KEY, KEY, Bytes.utf8("v".repeat(valueBytes)))
                        .put(Buckets.META, Buckets.CONSISTENT_INDEX, Buckets.longBytes(INDEX)),
                INDEX);
        try (OutgoingSnapshot snapshot = outgoing(CompletableFuture.completedFuture(RowStream.NAME));
                InputStream content = snapshot.openFor(2).orElseThrow()) {
            return content.readAllBytes();
        }
    }

    private static SnapshotMark mark(long index) {
        return new SnapshotMark(index, 1, ConfState.EMPTY);
    }

    private ReceivedSnapshots receive(byte[] content, long index) throws IOException {
        return receive(ReceivedSnapshots.in(folder, new NoLayout()), content, index);
    }

    private ReceivedSnapshots receive(ReceivedSnapshots received, byte[] content, long index) throws IOException {
        try (TransferProgress.Step step = progress.begin("", "receiving")) {
            Snapshot snapshot = new Snapshot(mark(index), Bytes.EMPTY);
            received.receive(snapshot, new ByteArrayInputStream(content), target, () -> () -> {}, step);
        }
        return received;
    }

    @Test
    void sendsTheFileToAFollowerThatNamesAnotherFormOrNone() throws IOException {
        for (CompletionStage<Bytes> answer :
                List.of(CompletableFuture.completedFuture(Bytes.utf8("QUOROWS2")), failed(Reason.NOT_HANDLED))) {
            try (OutgoingSnapshot snapshot = outgoing(answer)) {
                assertThat(snapshot.openFor(2)).isEmpty();
            }
        }
    }

    @Test
    void failsTheAttemptWithoutADefiniteAnswer() {
        for (Reason reason : List.of(Reason.UNKNOWN_OUTCOME, Reason.REFUSED, Reason.UNREACHABLE)) {
            try (OutgoingSnapshot snapshot = outgoing(failed(reason))) {
                assertThatThrownBy(() -> snapshot.openFor(2), "%s", reason)
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining("planted");
            }
        }
    }

    @Test
    void rejectsEachChangedByteAndEachOtherLengthOrIndex() throws IOException {
        byte[] whole = stream(3);
        for (int i = 0; i < whole.length; i++) {
            byte[] changed = whole.clone();
            changed[i] ^= 1;
            for (byte[] damaged : List.of(changed, Arrays.copyOf(whole, i))) {
                assertThatThrownBy(() -> receive(damaged, INDEX), "byte %d", i).isInstanceOf(IOException.class);
            }
        }
        assertThatThrownBy(() -> receive(Arrays.copyOf(whole, whole.length + 1), INDEX))
                .hasMessageContaining("continues after its end");
        assertThatThrownBy(() -> receive(whole, INDEX + 1)).hasMessageContaining("its content has index 7");
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void carriesRowsThatEndAroundTheEndOfABlock() throws IOException {
        for (int length = 65_400; length < 65_540; length++) {
            RowStream.Reader rows = new RowStream.Reader(new ByteArrayInputStream(stream(length)));
            for (Bucket bucket : Buckets.ALL) {
                while (rows.next()) {
                    assertThat(rows.value()).isEqualTo(source.get(bucket, rows.key()));
                }
            }
            assertThat(rows.end()).isZero();
        }
    }

    @Test
    void leavesTheStoreUnchangedIfTheSavedRowsWereDamaged() throws IOException {
        target.write(new WriteBatch().put(Buckets.META, Buckets.CONSISTENT_INDEX, Buckets.longBytes(3)), 3);
        byte[] whole = stream(200_000);
        receive(whole, INDEX);
        ReceivedSnapshots received = receive(whole, INDEX); // a leader may send the same snapshot again
        Path file;
        try (Stream<Path> files = Files.list(folder)) {
            List<Path> all = files.toList();
            assertThat(all).hasSize(1);
            file = all.get(0);
        }
        byte[] saved = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(saved, saved.length - 1));

        assertThatThrownBy(() -> received.recover(target, mark(INDEX))).hasMessageContaining("is truncated");
        assertThat(StoreReplacement.storedIndex(target)).isEqualTo(3);

        Files.write(file, saved);
        received.recover(target, mark(INDEX));
        assertThat(target.get(Buckets.KEY, KEY)).isEqualTo(source.get(Buckets.KEY, KEY));
        assertThat(folder).isEmptyDirectory();
    }

    /** Only a lack of space that is not temporary stops the member. */
    @Test
    void takesALackOfSpaceBesideAnUnfinishedTransferForTemporary() throws IOException {
        ReceivedSnapshots received = ReceivedSnapshots.in(folder, new NoLayout());
        received.checkSpace(new ReceivedSnapshots.SpaceCheck() {
            @Override
            public BiPredicate<Long, Long> measure() {
                return (bytes, copyBytes) -> false;
            }

            @Override
            public IOException reject(long snapshotBytes, long copyBytes, boolean temporary) {
                return new IOException(temporary ? "temporary" : "final");
            }
        });
        byte[] whole = stream(3);
        assertThatThrownBy(() -> receive(received, whole, INDEX)).hasMessage("final");

        Files.createFile(folder.resolve("tmp0000000000000005-38.rows.part"));
        assertThatThrownBy(() -> receive(received, whole, INDEX)).hasMessage("temporary");
    }

    @Test
    void reportsTheTimeLeftOnceAStepHasTakenSeveralSeconds() {
        try (TransferProgress.Step step = progress.begin("b2", "sending")) {
            step.expect(100 << 20);
            step.advance(20 << 20);
            nowNanos = TimeUnit.SECONDS.toNanos(4);
            assertThat(progress.problems()).isEmpty();

            nowNanos = TimeUnit.SECONDS.toNanos(10);
            Problem problem = progress.problems().get(0);
            assertThat(List.of(problem.code(), problem.subject(), problem.cause()))
                    .containsExactly("lag.snapshot", "b2", "sending: 20 of about 100 MiB at 2 MiB/s, about 40 s left");

            step.advance(90 << 20);
            assertThat(progress.problems().get(0).cause()).isEqualTo("sending: 110 MiB at 11 MiB/s");
        }
        assertThat(progress.problems()).isEmpty();
    }

    @Test
    void syncsReceivedRowsBeforeTheirRenameAndKeepsThemUntilTheStoreIsDurable() throws IOException {
        FileTrace trace = new FileTrace(folder);
        ReceivedSnapshots received = receive(ReceivedSnapshots.in(trace.root(), new NoLayout()), stream(3), INDEX);

        assertThat(trace.take())
                .map(operation -> operation.replaceAll("tmp\\S+\\.rows", "rows"))
                .containsExactly("write rows.part", "sync rows.part", "sync .", "move rows.part rows", "sync .");
        InvocationHandler traced = (proxy, method, arguments) -> {
            if (List.of("write", "flush").contains(method.getName())) {
                trace.before(method.getName(), List.of());
            }
            return method.invoke(target, arguments);
        };
        Class<?>[] port = {StorageEngine.class};
        received.recover((StorageEngine) Proxy.newProxyInstance(port[0].getClassLoader(), port, traced), mark(INDEX));
        assertThat(trace.take()).map(RowTransferTest::kind).endsWith("write", "flush", "delete");
    }

    @Test
    void syncsAReceivedFileOfEtcdBeforeItChecksIt() {
        FileTrace trace = new FileTrace(folder);

        assertThatThrownBy(() -> receive(ReceivedSnapshots.in(trace.root(), new NoLayout()), new byte[512], INDEX))
                .hasMessageContaining("not a file of etcd");
        assertThat(trace.take()).map(RowTransferTest::kind).containsExactly("write", "sync", "delete");
    }

    private static String kind(String operation) {
        return operation.split(" ", -1)[0];
    }
}
