/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.ctl.Programs;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Resources;
import dev.quorate.ctl.io.SystemTimer;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Program;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@code quoratectl backup} on a copy of a real member's directory, which has the revisions 1 to 4. */
@Timeout(120)
@Tag("slow")
class BackupCommandsTest {
    @TempDir
    static Path shared;

    private static EmbeddedMember member;
    private static Instant afterSecondWrite;

    @TempDir
    Path work;

    @BeforeAll
    @Timeout(120)
    static void write() {
        member = EmbeddedMember.on(shared.resolve("data"))
                .listen("http://127.0.0.1:0")
                .settings(Map.of("backup-dir", shared.resolve("backups").toString(), "backup-log-interval", "1s"))
                .start();
        awaitArchived(1);
        put(member, "one");
        awaitArchived(put(member, "two"));
        afterSecondWrite = Instant.ofEpochMilli(new SystemTimer().wallMillis());
        awaitArchived(put(member, "three"));
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    private static long put(EmbeddedMember target, String value) {
        return target.kv()
                .put(PutRequest.of(Bytes.utf8("key"), Bytes.utf8(value)))
                .join()
                .header()
                .revision();
    }

    private static void awaitArchived(long revision) {
        Conditions.await(
                "the revision " + revision + " in the archive",
                () -> run(shared, "backup list DIR/backups -w json", false)
                        .out()
                        .contains("\"lastRevision\":" + revision + ","));
    }

    @Test
    void listsTheRaftIndexesOfASpan() {
        assertThat(run(shared, "backup list DIR/backups -w json", false).out())
                .containsPattern("\"firstIndex\":[1-9]\\d*,\"lastIndex\":[1-9]");
    }

    @BeforeEach
    void copy() throws IOException {
        for (Path path : files(shared.resolve("backups"), ".*")) {
            Path target = work.resolve(shared.relativize(path));
            Files.createDirectories(target.getParent());
            Files.copy(path, target);
        }
    }

    @AfterEach
    void leavesNoScratchDirectory() {
        assertThat(work.toFile().list()).noneMatch(name -> name.startsWith("quorate-fetch"));
    }

    private static List<Path> files(Path folder, String pattern) throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            return all.filter(
                            path -> Files.isRegularFile(path) && path.toString().matches(pattern))
                    .sorted()
                    .toList();
        }
    }

    private Program run(String line) {
        return run(work, line, false);
    }

    static Program run(Path folder, String line, boolean interrupt) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Console console = new Console(
                InputStream.nullInputStream(),
                new Output(out),
                new Output(err),
                Map.of("TMPDIR", folder.toString(), "ETCDCTL_COMMAND_TIMEOUT", "60s"),
                new SystemTimer(),
                interrupt ? new EarlySignalTest.InterruptingUser() : new InProcessCtl(""),
                new Resources());
        List<String> words = List.of(line.replace("DIR", folder.toString()).split(" ", -1));
        int code = Programs.named("quoratectl").run(words, console);
        return new Program(code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    private String succeed(String line) {
        Program result = run(line);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    private String fail(String line, int exitCode) {
        Program result = run(line);
        assertThat(result.exitCode()).as(result.toString()).isEqualTo(exitCode);
        assertThat(result.out()).doesNotContain("equals");
        assertThat(work.resolve("new.db")).doesNotExist();
        return result.err();
    }

    @Test
    void restoresTheBackupOfAnOutvotedMemberOnlyOnDemand() throws IOException {
        Path backup = files(work, ".*/backup-[^/]*\\.db").get(0);
        Files.createFile(backup.resolveSibling(".outvoted-" + backup.getFileName()));
        String warning = backup + " may have wrong data, since the outvoted member ";
        assertThat(succeed("backup list DIR/backups")).contains("warning: " + warning);
        assertThat(succeed("backup list DIR/backups -w json")).contains("\"outvoted\":[\"" + warning);
        assertThat(fail("backup verify DIR/backups", 1)).contains(warning);
        assertThat(fail("backup fetch DIR/backups DIR/new.db", 1))
                .contains(warning, "no good backup", "--accept-suspect");
        succeed("backup fetch DIR/backups DIR/fetched.db --accept-suspect");
        succeed("snapshot restore DIR/fetched.db --data-dir DIR/fetched");
        String restore = "snapshot restore " + backup + " --data-dir DIR/restored";
        Path marker = backup.resolveSibling(".outvoted-" + backup.getFileName());
        assertThat(fail(restore, 1)).contains("no good backup", "delete " + marker.toRealPath());
        assertThat(work.resolve("restored")).doesNotExist();
        Files.delete(marker);
        succeed(restore);
    }

    @Test
    void listsSpansFaultsAndOtherFiles() throws IOException {
        assertThat(succeed("backup list DIR/backups")).contains("REVISIONS", " 1-4 ");
        Path backup = files(work, ".*Z\\.db").get(0);
        Files.move(backup, backup.resolveSibling("backup-2001-01-01T00-00-00Z.db"));

        assertThat(succeed("backup list DIR/backups"))
                .contains("has no backup with a record", "fault: " + backup + " is missing", "Z.db has no record");
        assertThat(succeed("backup list DIR/backups -w json")).startsWith("{\"spans\":[],\"faults\":[\"" + backup);
    }

    @ParameterizedTest
    @CsvSource({"'', 4, three", "' --rev 2', 2, one", "' --time TIME', 3, two"})
    void fetchesAStateAndNeverOverwrites(String flags, long revision, String value) {
        String line = "backup fetch DIR/backups DIR/state.db" + flags.replace("TIME", afterSecondWrite.toString());

        assertThat(succeed(line)).contains("restored revision " + revision + " of ");
        assertThat(fail("backup fetch DIR/backups DIR/state.db --rev 1", 1)).contains("exists already");
        assertThat(succeed("export key --snapshot DIR/state.db")).contains("\"" + value + "\"");
    }

    @ParameterizedTest
    @CsvSource({
        "list, 128, expects one argument",
        "list DIR/none, 1, none is neither a directory nor",
        "list s3//user:SECRET@bucket/prefix, 1, the location is neither",
        "list \"s3://bucket/prefix\", 1, remove the quotes",
        "list DIR/backups#timelines=a, 1, use --timeline",
        "list DIR/backups -w fields, 4, not supported",
        "verify DIR, 1, does not have a backup",
        "verify DIR/backups --temp-dir DIR/none, 1, none is not a directory",
        "verify DIR/backups --backup-key-file DIR/key, 1, needs a bucket",
        "fetch DIR/new.db s3://user:SECRET@bucket, 128, expects two arguments",
        "fetch DIR/backups DIR/new.db --rev 0, 128, at least 1",
        "fetch DIR/backups DIR/new.db --rev 5, 1, does not have the revision 5",
        "fetch DIR/backups DIR/new.db --rev 2 --time 0:00, 128, either",
        "fetch DIR/backups DIR/new.db --time 2001-01-01T00:00Z, 1, a backup up to 2001",
        "fetch DIR/backups DIR/new.db --timeline xyz, 128, hexadecimal",
        "fetch DIR/backups DIR/new.db --timeline ffffffffffffffff, 1, timeline ffffffffffffffff in"
    })
    void refusesWrongArguments(String line, int exitCode, String error) {
        assertThat(fail("backup " + line, exitCode)).contains(error).doesNotContain("SECRET");
    }

    @Test
    void namesTheLastStateBeforeACorruptSegment() throws IOException {
        List<Path> segments = files(work, ".*\\.log");
        Files.writeString(segments.getLast(), "other content");

        assertThat(fail("backup verify DIR/backups", 1)).contains("cannot replay");
        String error = fail("backup fetch DIR/backups DIR/new.db", 1).strip();
        assertThat(succeed("backup fetch DIR/backups DIR/new.db "
                        + error.replaceAll(".*(--timeline=\\S+ --rev=\\d+).*", "$1")))
                .contains("restored revision 3 ");
    }

    @Test
    void verifyFailsForAFaultThatTheLatestStateDoesNotNeed() throws IOException {
        Files.writeString(work.resolve("backups/backup-2001-01-01T00-00-00Z.db"), "");
        Files.writeString(work.resolve("backups/.backup-2001-01-01T00-00-00Z.db.record"), "other content");

        assertThat(fail("backup verify DIR/backups", 1)).contains("cannot read its record");
        assertThat(succeed("backup fetch DIR/backups DIR/state.db")).contains("restored revision 4 ");

        Path later = Files.writeString(work.resolve("backups/backup-2999-01-01T00-00-00Z.db"), "");
        assertThat(run("backup fetch DIR/backups DIR/older.db").err()).contains(later + " has no record");
    }

    @Test
    void anInterruptedFetchLeavesNoFile() {
        assertThat(run(work, "backup fetch DIR/backups DIR/new.db", true))
                .isEqualTo(new Program(5, "", "Error: interrupted\n"));
        assertThat(work.toFile().list()).containsExactly("backups");
    }

    @Test
    void verifyReportsOnlyWhatItHasCompared() {
        String verify = "backup verify DIR/backups --endpoints ";
        assertThat(succeed("backup verify DIR/backups")).contains("not compared");
        assertThat(succeed(verify + member.clientUrls().get(0))).contains("revision 4 equals", "is 0 revisions behind");

        try (EmbeddedMember other =
                EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start()) {
            String line = verify + other.clientUrls().get(0);
            assertThat(fail(line, 1)).contains("not compared", "at revision 1, before the archive");
            List.of("one", "two", "other", "four").forEach(value -> put(other, value));
            assertThat(fail(line, 1)).contains("revision 4 differs", "is 1 revisions behind");
            assertThat(succeed(line + " --rev 3")).contains("revision 3 equals");
            other.kv().compact(new CompactionRequest(2, true)).join();
            assertThat(fail(line, 1))
                    .contains("not compared", "compacted at revision 2")
                    .doesNotContain("differs");
            other.kv().compact(new CompactionRequest(5, true)).join();
            assertThat(fail(line, 1)).contains("not compared", "has been compacted");
        }
    }
}
