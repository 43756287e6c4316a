/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.PutRequest;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Plans of {@code rollback} that are repeated, copied, torn or shared. Revision 4 has deleted a/1 and a/2. */
@Timeout(180)
@Tag("slow")
class RollbackPlanFileTest {
    private static final int RECORD_BYTES = 34;

    private final EmbeddedMember member = member();
    private final InProcessCtl ctl = new InProcessCtl(member.clientUrls().get(0));

    @TempDir
    Path work;

    private static EmbeddedMember member() {
        return EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
    }

    @BeforeEach
    void deleteByMistake() {
        List.of("put a/1 1", "put a/2 2", "del a/ --prefix").forEach(this::ok);
    }

    @AfterEach
    void stop() {
        member.close();
    }

    private String ok(String line) {
        Program result = ctl.run(line, "");
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    private String error(String line) {
        Program result = ctl.run(line, "");
        assertThat(result.exitCode()).as(result.out()).isEqualTo(1);
        return result.out() + result.err();
    }

    private Path plan() {
        return work.resolve("plan");
    }

    private String original() {
        return "rollback a/ --prefix --rev 3 --plan " + plan();
    }

    @Test
    void repeatsTheOriginalCommandAsAResume() {
        ok(original());
        assertThat(ok(original() + " --yes")).startsWith("restored 2 keys");
        ok("del a/1");
        ok("compact 6");

        assertThat(ok(original() + " --yes"))
                .contains("an earlier command has already finished", "a new rollback needs another file");
        assertThat(error(original() + " --yes --only-deleted"))
                .contains("not the plan of this command", "--resume would run that earlier plan");
        ok("rollback --yes --undo " + plan());
        assertThat(error(original() + " --yes")).contains("--undo has run");
        assertThat(ok("get a/ --prefix")).isEmpty();
    }

    @Test
    void repeatsARollbackThatOnlyDeletedOrSkippedALease() {
        String lease = ok("lease grant 600").split(" ", -1)[1];
        ok("put b/1 1");
        ok("put c/new 1 --lease " + lease);
        ok("put c/added 1");
        ok("put d/kept 1");
        ok("put d/leased 1 --lease " + lease);
        ok("del d/ --prefix");

        for (int run = 0; run < 2; run++) {
            for (String keys : List.of("b/ --rev 4", "c/ --rev 4", "d/ --rev 9")) {
                ok("rollback " + keys + " --prefix --yes --plan " + work.resolve(keys.substring(0, 1) + run));
            }
        }
        assertThat(ok("get b e")).isEqualTo("c/new\n1\nd/kept\n1\n");
    }

    @Test
    void aStaleCopyRevivesNothingAndOwnsNothing() throws IOException {
        ok(original());
        Path copy = Files.copy(plan(), work.resolve("copy"));
        ok("rollback --yes --resume " + plan());
        ok("del a/1");

        assertThat(error("rollback --yes --resume " + copy)).contains("skip a/1: another client has changed it");
        assertThat(error("rollback --yes --undo " + copy)).contains("never applied");
        assertThat(ok("get a/ --prefix")).isEqualTo("a/2\n2\n");
    }

    @Test
    void leavesMissingKeysWhoseHistoryIsCompacted() {
        ok(original());
        List.of("put a/1 other", "del a/1", "put b 1", "compact 7").forEach(this::ok);

        String error = error("rollback --yes --resume " + plan());
        assertThat(error).contains("skip a/1: the history", "compacted", "2 in doubt", "--include-doubtful");
        assertThat(error(original() + " --yes")).contains("2 in doubt", "already finished");
        assertThat(ok("get a/ --prefix")).isEmpty();
        assertThat(ok(remedy(error))).startsWith("restored 2 keys");
    }

    @Test
    void anUndoLeavesMissingKeysWhoseHistoryIsCompacted() {
        ok("put a/3 3");
        ok(original() + " --yes");
        List.of("put a/3 other", "del a/3", "put b 1", "compact 9").forEach(this::ok);

        String error = error("rollback --yes --undo " + plan());
        assertThat(error).contains("skip a/3: the history", "deleted 2;", "1 in doubt");
        assertThat(ok("get a/ --prefix")).isEmpty();
        assertThat(ok(remedy(error))).startsWith("restored 1 keys");
    }

    @Test
    void aCompactionDoesNotReopenAKeyThatWasSkippedAsChanged() {
        ok(original());
        List.of("put a/1 other", "put b 1", "compact 6").forEach(this::ok);
        String error = error("rollback --yes --resume " + plan());
        assertThat(error).contains("1 changed by other clients, 1 in doubt");
        List.of("del a/1", "put b 2", "compact 8").forEach(this::ok);

        assertThat(ok(remedy(error))).startsWith("restored 1 keys");
        assertThat(ok("get a/ --prefix")).isEqualTo("a/2\n2\n");
    }

    @Test
    void doubtsADeletionThatAPlanOfFormat1CannotDate() throws IOException {
        List.of("put a/1 overwritten", "del a/1", original()).forEach(this::ok);
        convertToFormat1();

        String error = error("rollback --yes --resume " + plan());
        assertThat(error).contains("skip a/1: the plan does not record whether", "restored 1 keys", "1 in doubt");
        ok(remedy(error));
        assertThat(ok("get a/ --prefix")).isEqualTo("a/1\n1\na/2\n2\n");
    }

    /** Removes the revision and the request from a previewed plan. */
    private void convertToFormat1() throws IOException {
        byte[] bytes = Files.readAllBytes(plan());
        byte[] magic = Bytes.utf8("quorate rollback plan 1\nP").toArray();
        int revision = magic.length + Long.BYTES + 2 * (Integer.BYTES + "a/".length());
        int request = revision + Long.BYTES;
        int changes = request + Integer.BYTES + ByteBuffer.wrap(bytes).getInt(request);
        ByteBuffer old = ByteBuffer.allocate(bytes.length - (changes - revision));
        old.put(magic).put(bytes, magic.length, revision - magic.length);
        old.put(bytes, changes, bytes.length - changes - Integer.BYTES);
        CRC32C sum = new CRC32C();
        sum.update(old.slice(magic.length, old.position() - magic.length));
        byte[] converted = new byte[old.capacity()];
        old.putInt((int) sum.getValue()).get(0, converted);
        Files.write(plan(), converted);
    }

    @Test
    void theCommandThatContinuesIncludesNoKeyInDoubt() throws IOException {
        rollBackWithALostResponse();
        String error = loseTheResponse("rollback --yes --include-doubtful --undo " + plan());
        ok("put a/1 1");

        assertThat(error(remedy(error))).contains("1 in doubt");
        assertThat(ok("get a/ --prefix")).isEqualTo("a/1\n1\n");
    }

    private static String remedy(String error) {
        return error.split("`", -1)[1].substring("quoratectl ".length());
    }

    private void rollBackWithALostResponse() throws IOException {
        loseTheResponse(original() + " --yes");
        ok("rollback --yes --resume " + plan());
    }

    private String loseTheResponse(String line) throws IOException {
        try (TxnInterceptor port = new TxnInterceptor(
                member.services(),
                txn -> member.kv()
                        .txn(txn)
                        .thenCompose(response -> response.succeeded()
                                ? CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception())
                                : CompletableFuture.completedFuture(response)))) {
            String error = new InProcessCtl(port.endpoint()).run(line, "").err();
            assertThat(error).contains("incomplete");
            return error;
        }
    }

    @Test
    void aRollbackThatLeftNoKeyInDoubtStaysFinished() throws IOException {
        rollBackWithALostResponse();
        ok("del a/1");
        ok("put b 1");
        ok("compact 7");

        assertThat(ok("rollback --yes --include-doubtful --resume " + plan())).contains("already finished");
        assertThat(ok("get a/ --prefix")).isEqualTo("a/2\n2\n");
    }

    @Test
    void leavesTheKeysOfALostResponseUntilTheOperatorIncludesThem() throws IOException {
        rollBackWithALostResponse();
        ok("put a/2 2");

        String error = error("rollback --yes --undo " + plan());
        assertThat(error).contains("skip a/1: the plan does not record", "1 changed by other clients, 1 in doubt");
        assertThat(ok("rollback --undo " + plan())).contains("skip a/1: the plan does not record");
        assertThat(error("rollback --yes --undo " + plan())).contains("1 in doubt", "--include-doubtful");
        String remedy = remedy(error);
        assertThat(ok(remedy)).contains("deleted 1;");
        ok("put a/1 1");
        assertThat(ok(remedy)).contains("already finished");
        assertThat(ok("get a/ --prefix")).isEqualTo("a/1\n1\na/2\n2\n");
    }

    /** The journal has three records: the transaction, its response, and the end. */
    @Test
    void ignoresATornRecordAndRejectsACorruptOne() throws IOException {
        ok(original() + " --yes");
        byte[] bytes = Files.readAllBytes(plan());
        Path other = work.resolve("other");

        for (int cut = 1; cut <= 3 * RECORD_BYTES; cut++) {
            Files.write(other, Arrays.copyOf(bytes, bytes.length - cut));
            Program undo = ctl.run("rollback --undo " + other, "");
            assertThat(undo.out() + undo.err())
                    .contains(
                            cut <= RECORD_BYTES
                                    ? "delete 2;"
                                    : cut <= 2 * RECORD_BYTES ? "2 in doubt" : "never applied");
            assertThat(undo.err().contains("not an intact record")).isEqualTo(cut % RECORD_BYTES != 0);
        }
        bytes[bytes.length - RECORD_BYTES - 5] ^= 1;
        assertThat(error("rollback --yes --undo " + Files.write(other, bytes)))
                .contains("is corrupt at byte")
                .doesNotContain("copy");

        Files.write(other, Arrays.copyOf(Files.readAllBytes(plan()), bytes.length - 5));
        assertThat(ok("rollback --yes --undo " + other)).contains("deleted 2;");
        assertThat(ctl.run("rollback --yes --undo " + other, "").err()).isEmpty();
    }

    @Test
    void rejectsASecondCommandWithTheSamePlan() throws IOException {
        ok(original());
        List<String> errors = new ArrayList<>();
        try (TxnInterceptor port = new TxnInterceptor(member.services(), txn -> {
            errors.add(ctl.run("rollback --yes --resume " + plan(), "").err());
            errors.add(ctl.run(original() + " --yes", "").err());
            return member.kv().txn(txn);
        })) {
            assertThat(new InProcessCtl(port.endpoint())
                            .run(original() + " --yes", "")
                            .out())
                    .startsWith("restored 2 keys");
        }
        assertThat(errors)
                .isNotEmpty()
                .allMatch(error -> error.contains("another command is using the plan"))
                .noneMatch(error -> error.contains("another file"));
    }

    @Test
    void rejectsAClusterWithTheSameIdAndAnEarlierRevision() {
        ok(original());
        try (EmbeddedMember restored = member()) {
            assertThat(new InProcessCtl(restored.clientUrls().get(0))
                            .run("rollback --yes --resume " + plan(), "")
                            .err())
                    .contains("the plan is from revision 4, but the cluster is at revision 1");
        }
    }

    @Test
    void undoesChangesThatAreFarApartInThePlan() {
        for (int i = 0; i < 400; i++) {
            member.kv()
                    .put(PutRequest.of(Bytes.utf8("b/" + (1000 + i)), Bytes.EMPTY))
                    .join();
        }
        ok("del b/ --prefix");
        ok("rollback b/ --prefix --rev 404 --yes --plan " + plan());
        ok("del --range b/1001 b/1399");

        assertThat(ok("rollback --yes --undo " + plan())).contains("deleted 2;");
        assertThat(ok("rollback --yes --undo " + plan())).contains("already finished");
    }
}
