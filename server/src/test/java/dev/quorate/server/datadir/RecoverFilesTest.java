/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.testing.FileTrace;
import dev.quorate.server.datadir.RecoverFiles.Response;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.datadir.RecoverRequests.State;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
                .contains(new Response(State.REFUSED, List.of("the request is older than 60 minutes")));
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
}
