/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.rpc.AuthMethods;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.member.runtime.CountedMetrics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The test writes the log itself, instead of its thread. */
class AuditLogTest {
    private static final String DROPPED = "quorate_audit_dropped_total";
    private static final Clock CLOCK = new Clock() {
        @Override
        public long monotonicNanos() {
            return 0;
        }

        @Override
        public long wallMillis() {
            return 1_800_000_000_123L;
        }
    };

    @TempDir
    Path folder;

    private final CountedMetrics metrics = new CountedMetrics();
    private Path file;
    private AuditLog log;
    private CallAudit audit;

    @BeforeEach
    void open() throws IOException {
        file = folder.resolve("audit.log");
        log = AuditLog.open(file.toString(), CLOCK, metrics, new MemoryShare(1 << 30));
        audit = new CallAudit(log, Caller.client("", "", "10.0.0.1:5000"), caller -> "alice");
    }

    private void put(Bytes key) {
        audit.change(
                Subject.ofKey(KvMethods.PUT, key),
                CompletableFuture.completedFuture(7L),
                revision -> ResponseHeader.ofRevision(revision));
    }

    private List<String> lines() throws IOException {
        log.write();
        return Files.readAllLines(file);
    }

    @Test
    void writesOneJsonLineForEachChange() throws IOException {
        put(Bytes.utf8("a\"b\n\\"));
        assertThat(lines())
                .containsExactly(
                        "{\"time\":\"2027-01-15T08:00:00.123Z\",\"user\":\"alice\",\"client\":\"10.0.0.1:5000\","
                                + "\"method\":\"etcdserverpb.KV/Put\",\"keys\":[{\"key\":\"a\\\"b\\n\\\\\"}],"
                                + "\"outcome\":\"ok\",\"revision\":7}");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
    }

    @Test
    void writesBinaryKeysInBase64() throws IOException {
        put(Bytes.wrap(new byte[] {(byte) 0xff, 1}));
        assertThat(lines().get(0)).contains("\"keys\":[{\"key_base64\":\"/wE=\"}]");
    }

    @Test
    void recordsReadsOnlyIfTheyAreDenied() throws IOException {
        Subject range = Subject.ofRange(KvMethods.RANGE, new KeyRange(Bytes.utf8("a"), Bytes.utf8("b")));
        audit.read(range, CompletableFuture.completedFuture("value"));
        audit.read(range, CompletableFuture.failedFuture(EtcdError.COMPACTED.exception()));
        audit.read(range, CompletableFuture.failedFuture(EtcdError.PERMISSION_DENIED.exception()));
        assertThat(lines())
                .singleElement()
                .asString()
                .contains("\"keys\":[{\"key\":\"a\",\"range_end\":\"b\"}],\"outcome\":\"denied\","
                        + "\"error\":\"etcdserver: permission denied\"}");
    }

    @Test
    void hidesTheMessageOfAnUnexpectedFailure() throws IOException {
        audit.change(
                Subject.ofNames(AuthMethods.USER_ADD, "bob"),
                CompletableFuture.failedFuture(new IllegalStateException("password is secret")),
                _ -> ResponseHeader.ofRevision(0));
        assertThat(lines().get(0))
                .contains("\"names\":[\"bob\"],\"outcome\":\"failed\",\"error\":\"IllegalStateException\"");
    }

    @Test
    void createsANewFileAfterTheOldOneWasRenamed() throws IOException {
        put(Bytes.utf8("first"));
        lines();
        Path rotated = Files.move(file, folder.resolve("audit.log.1"));
        put(Bytes.utf8("second"));
        assertThat(lines()).singleElement().asString().contains("second");
        assertThat(Files.readAllLines(rotated)).singleElement().asString().contains("first");
    }

    @Test
    @Tag("slow")
    void dropsAndCountsLinesWhenTooManyArePending() throws IOException {
        Bytes key = Bytes.utf8("k".repeat(1024));
        long lines = AuditLog.PENDING_BYTES_MAX / key.length();
        for (long i = 0; i < lines; i++) {
            put(key);
        }
        double dropped = metrics.value(DROPPED);
        assertThat(dropped).isPositive();
        List<String> written = lines();
        assertThat(written.get(0)).endsWith("\"dropped\":" + (long) dropped + "}");
        assertThat(written).hasSize((int) (lines - dropped) + 1);
    }

    @Test
    void countsLinesWhileTheFileCannotBeWritten() throws IOException {
        Files.delete(file);
        Files.createDirectory(file);
        put(Bytes.utf8("lost"));
        log.write();
        assertThat(metrics.value(DROPPED)).isOne();
        Files.delete(file);
        put(Bytes.utf8("kept"));
        List<String> written = lines();
        assertThat(written).hasSize(2);
        assertThat(written.get(0)).endsWith("\"dropped\":1}");
        assertThat(written.get(1)).contains("kept");
    }

    @Test
    void refusesAFileThatCannotBeOpened() {
        String missing = folder.resolve("missing/audit.log").toString();
        assertThatThrownBy(() -> AuditLog.open(missing, CLOCK, metrics, new MemoryShare(0)))
                .isInstanceOf(IOException.class);
    }

    private void deny(String... names) {
        audit.denied(Subject.ofNames(AuthMethods.AUTHENTICATE, names), EtcdError.AUTH_FAILED.exception());
    }

    @Test
    void cutsLongNamesAndLongListsOfNames() throws IOException {
        deny("n".repeat(1 << 20), "n".repeat(1023) + "😀");
        deny("n,".repeat(150).split(",", 150));
        List<String> lines = lines();
        assertThat(lines.get(0)).contains("\"names\":[\"" + "n".repeat(1024) + "\",\"" + "n".repeat(1023) + "\"],");
        assertThat(lines.get(1)).contains("\"names\":[" + "\"n\",".repeat(99) + "\"n\"],\"names_omitted\":50,");
    }

    @Test
    void countsNamesAsPendingBytes() {
        String name = "n".repeat(1024);
        for (long bytes = 0; bytes <= AuditLog.PENDING_BYTES_MAX; bytes += name.length()) {
            deny(name);
        }
        assertThat(metrics.value(DROPPED)).isPositive();
    }
}
