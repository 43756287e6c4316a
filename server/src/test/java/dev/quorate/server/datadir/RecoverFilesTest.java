/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.testing.FileTrace;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.datadir.RecoverFiles.Response;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.datadir.RecoverRequests.State;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecoverFilesTest {
    @TempDir
    Path data;

    private long nowMillis;
    private RecoverFiles files;

    @BeforeEach
    void submit() throws IOException {
        Files.createDirectory(data.resolve("member"));
        files = new RecoverFiles(data, () -> nowMillis);
        files.submit(Request.RECOVER);
        nowMillis = Files.getLastModifiedTime(files.fileOf(Request.RECOVER)).toMillis();
    }

    @Test
    void refusesAndDeletesARequestAfterAnHour() throws IOException {
        nowMillis += Duration.ofHours(1).toMillis();
        assertThat(files.pending()).contains(Request.RECOVER);

        nowMillis++;
        assertThat(files.pending()).isEmpty();
        assertThat(files.fileOf(Request.RECOVER)).doesNotExist();
        assertThat(files.response())
                .get()
                .matches(
                        last -> last.state() == State.REFUSED && last.toString().contains("more than 60 minutes"));
    }

    @Test
    void keepsARequestUntilTheInstanceHasDecided() throws IOException {
        files.respond(Request.RECOVER, State.ACCEPTED, "one");
        assertThat(new RecoverFiles(data, () -> nowMillis).pending()).contains(Request.RECOVER);

        files.respond(Request.RECOVER, State.WORKING, "two\nthree");
        assertThat(files.pending()).isEmpty();
        assertThat(files.response()).contains(new Response(State.WORKING, List.of("one", "two", "three")));
    }

    @Test
    void showsNoEarlierResponseForANewRequest() throws IOException {
        files.respond(Request.RECOVER, State.REFUSED, "earlier");
        files.submit(Request.CHECK);
        assertThat(files.response()).isEmpty();

        files.respond(Request.CHECK, State.DONE, "later");
        assertThat(files.response()).contains(new Response(State.DONE, List.of("later")));
    }

    /** A request that came back after a power failure would be carried out again. */
    @Test
    void deletesARequestDurablyBeforeTheResponse() throws IOException {
        String request = "member/" + files.fileOf(Request.RECOVER).getFileName();

        assertThat(FileTrace.of(
                        data,
                        root -> new RecoverFiles(root, () -> nowMillis)
                                .respond(Request.RECOVER, State.WORKING, "text")))
                .startsWith("delete " + request, "sync member");
    }

    @Test
    void refusesARequestFromTheFuture() {
        nowMillis -= Duration.ofDays(30).toMillis();
        assertThat(files.pending()).isEmpty();
    }

    private RecoverFiles startIn(String boot) throws IOException {
        Path id = data.resolve("boot_id");
        Files.deleteIfExists(id);
        if (!boot.isEmpty()) {
            Files.writeString(id, boot + "\n");
        }
        RecoverFiles started = new RecoverFiles(data, () -> nowMillis, id);
        started.refuseIfOfAnotherBoot();
        return started;
    }

    /** The clock has resumed at the time of the request. */
    @ParameterizedTest
    @CsvSource({"a-1, a-1, true", "a-1, b-2, false", "'', b-2, true", "a-1, '', true"})
    void keepsARequestUnlessTwoBootIdsDiffer(String before, String after, boolean kept) throws IOException {
        startIn(before).submit(Request.RECOVER);
        Path moved = Files.createDirectory(data.resolve("moved"));
        RecoverFiles.copy(data.resolve("member"), moved);
        DurableFiles.deleteTree(data.resolve("member"));
        Files.move(moved, data.resolve("member"));

        RecoverFiles started = startIn(after);
        assertThat(started.pending().isPresent()).isEqualTo(kept);
        if (!kept) {
            assertThat(started.response().toString()).contains("reboot", "again");
            started.submit(Request.RECOVER);
            assertThat(startIn(after).pending()).contains(Request.RECOVER);
        }
    }

    @Test
    void leavesARecoveryThatHasBegunToFinishAfterAReboot() throws IOException {
        startIn("a-1").submit(Request.RECOVER);
        files.respond(Request.RECOVER, State.WORKING, "begun");
        assertThat(startIn("b-2").isWorking()).isTrue();
        assertThat(data.resolve("member")).isDirectoryNotContaining("glob:**boot*");
    }

    /** Root may write them for a member that cannot read root's files. */
    @Test
    void hasOnlyEmptyFilesForARequest() throws IOException {
        startIn("a-1").submit(Request.RECOVER);
        try (Stream<Path> all = Files.list(data.resolve("member"))) {
            assertThat(all).hasSize(2).allSatisfy(file -> assertThat(file).isEmptyFile());
        }
    }
}
