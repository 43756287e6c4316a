/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code rollback}, and the flags of {@code history} and {@code export} that find and read an earlier state. */
@Timeout(180)
@Tag("slow")
class RollbackTest {
    private final EmbeddedMember member = member(Map.of("max-txn-ops", "8", "quota-backend-bytes", "4000000"));
    private final InProcessCtl ctl = new InProcessCtl(member.clientUrls().get(0));

    @TempDir
    Path work;

    private static EmbeddedMember member(Map<String, String> settings) {
        return EmbeddedMember.inMemory()
                .listen("http://127.0.0.1:0")
                .settings(settings)
                .start();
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
        assertThat(result.exitCode()).as(result.out()).isNotZero();
        return result.err();
    }

    /** Leaves a/1 to a/4 at revision 5, and deletes them at revision 6. */
    private void deleteByMistake() {
        for (int i = 1; i <= 4; i++) {
            ok("put a/" + i + " " + i);
        }
        ok("del a/ --prefix");
    }

    @Test
    void agreesWithTheModel() {
        try (Quorate store = Quorate.open(ctl.endpoint())) {
            new RollbackModel(store.services(), ctl.endpoint(), work, TestSeed.VALUE).run(10);
        }
    }

    @Test
    void findsAndRevertsADeletion() throws IOException {
        deleteByMistake();
        ok("put a/2 new");
        ok("put a/5 new");
        ok("put a/4 leased --lease " + ok("lease grant 600").split(" ", -1)[1]);
        Path plan = work.resolve("plan");

        assertThat(ok("history a/ --prefix"))
                .contains("revision 5 put 1 key: a/4\nrevision 6 deleted 4 keys: a/1 a/2 a/3 ...\n")
                .hasLineCount(8);
        assertThat(ok("rollback a/ --prefix --rev 5")).isEqualTo("""
            restore a/1
            change a/2
            restore a/3
            change a/4
            delete a/5
            would restore 2 keys, change 2, delete 1; skipped 0 with a lease, 0 changed by other clients
            this was a dry run; add --yes to write the changes
            """);
        assertThat(ok("rollback a/ --prefix --rev 5 --yes --plan " + plan))
                .contains("restored 2 keys, changed 2, deleted 1;");
        assertThat(ok("export --skip-leased")).isEqualTo(ok("export --rev 5"));
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(plan)))
                .isEqualTo("rw-------");
        assertThat(ok("rollback --yes --resume " + plan)).startsWith("restored 0 keys, changed 0, deleted 0;");
        assertThat(error("rollback a/ --prefix --rev 6 --yes --plan " + plan)).contains("already exists");
        assertThat(ok("rollback --yes --undo " + plan)).startsWith("restored 1 keys, changed 2, deleted 2;");
        assertThat(ok("export --skip-leased")).doesNotContain("a/4");
    }

    @Test
    void explainsACompactedRevisionAndReadsItFromASnapshot() throws IOException {
        deleteByMistake();
        String keys = ok("export --rev 5");
        Path file = work.resolve("db");
        ok("compact 3");
        ok("snapshot save " + file);
        ok("put b 1");
        ok("compact 7");

        assertThat(ctl.run("history a/ --prefix", "").err()).contains("no changes", "before revision 7 is compacted");
        assertThat(ctl.run("history a/", "").err()).contains("no changes", "add --prefix");
        assertThat(error("rollback a/ --prefix --rev 5")).contains("compacted", "--snapshot FILE");
        assertThat(error("export --rev 2 --snapshot " + file)).contains("the revisions 3 to 6, not 2");
        assertThat(error("export --rev 7 --snapshot " + file)).contains("the revisions 3 to 6, not 7");
        InProcessCtl offline = new InProcessCtl("127.0.0.1:1");
        assertThat(offline.run("export --rev 5 --snapshot " + file, "")).isEqualTo(new Program(0, keys, ""));
        Program empty = offline.run("export --snapshot " + file, "");
        assertThat(empty.out()).isEmpty();
        assertThat(empty.err()).contains("revision 6 deleted the last; add --rev 5");
        assertThat(ctl.run("export a/", "").err()).contains("no key has this prefix", "--rev");

        byte[] bytes = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(bytes, bytes.length - 32));
        Program copied = offline.run("export --rev 5 --snapshot " + file, "");
        assertThat(copied.out()).isEqualTo(keys);
        assertThat(copied.err()).contains("has no checksum");
        bytes[bytes.length - 1]++;
        Files.write(file, bytes);
        assertThat(error("rollback a/ --prefix --snapshot " + file)).contains("sha256");
    }

    @Test
    void refusesADamagedOrForeignPlan() throws IOException {
        deleteByMistake();
        Path plan = work.resolve("plan");
        ok("rollback a/ --prefix --rev 5 --plan " + plan);
        byte[] bytes = Files.readAllBytes(plan);
        Path damaged = work.resolve("damaged");

        for (int at = 0; at < bytes.length; at++) {
            byte[] changed = bytes.clone();
            changed[at] ^= 0x40;
            for (byte[] content : new byte[][] {changed, Arrays.copyOf(bytes, at)}) {
                Files.write(damaged, content);
                assertThat(error("rollback --yes --resume " + damaged))
                        .containsAnyOf("is not a rollback plan", "is incomplete or corrupt");
            }
        }
        try (EmbeddedMember other = member(Map.of("initial-cluster-token", "other"))) {
            assertThat(new InProcessCtl(other.clientUrls().get(0))
                            .run("rollback --yes --resume " + plan, "")
                            .err())
                    .contains("the plan is for cluster");
        }
        assertThat(ok("export")).isEmpty();
        assertThat(ok("rollback --yes --resume " + plan)).startsWith("restored 4 keys");
    }

    /** Runs the commands in the backticks of a message, and returns the output of the last one. */
    private String follow(String message) {
        String out = "";
        for (String command : message.split("`", -1)[1].split(" && ", -1)) {
            out = ok(command.substring("quoratectl ".length()).replace("history-", work + "/history-"));
        }
        return out;
    }

    /** Leaves over half of the quota under a/ at revision 5, and deletes it at revision 6. */
    private void deleteLargeValues() {
        for (int i = 1; i <= 4; i++) {
            ctl.run("put a/" + i, "x".repeat(600_000));
        }
        ok("del a/ --prefix");
    }

    @Test
    void writesNothingThatExceedsTheQuotaAndPrintsTheStepsThatMakeRoom() {
        deleteLargeValues();
        assertThat(ok("rollback a/ --prefix --rev 5"))
                .contains("need about 2.6 MB", "quota of 4.0 MB")
                .doesNotContain("compact");

        String error = error("rollback a/ --prefix --rev 5 --yes --plan " + work.resolve("plan"));
        assertThat(error).contains("no key was written", "`quoratectl snapshot save history-6.db");
        assertThat(ok("alarm list")).isEmpty();
        assertThat(ok("export")).isEmpty();

        assertThat(follow(error)).startsWith("restored 4 keys");
        assertThat(ok("du -w json")).contains("\"total\":{\"keys\":4,\"bytes\":2400012}");
        assertThat(error("snapshot save --no-clobber " + work.resolve("history-6.db")))
                .contains("already exists");
        assertThat(ok("export --rev 5 --snapshot " + work.resolve("history-6.db")))
                .hasLineCount(4);
    }

    @Test
    void theStepsThatMakeRoomIncludeTheKeysThatTheirCompactionPutsInDoubt() {
        deleteLargeValues();
        ok("rollback a/ --prefix --rev 5 --plan " + work.resolve("plan"));
        ok("put b 1");
        ok("put b 2");

        String error = error("rollback --yes --resume " + work.resolve("plan"));

        assertThat(error).contains("After a compaction, missing keys may need --include-doubtful");
        assertThat(follow(error)).startsWith("restored 4 keys");
    }

    @Test
    void importsNothingThatExceedsTheQuotaAndPrintsTheStepsThatMakeRoom() {
        deleteLargeValues();
        String keys = ok("export --rev 5");

        assertThat(ctl.run("import", keys + keys).err())
                .contains("Raise --quota")
                .doesNotContain("compact");
        String error = ctl.run("import", keys).err();
        assertThat(error).contains("nothing was imported");
        assertThat(ok("alarm list")).isEmpty();
        assertThat(ok("export")).isEmpty();

        follow(error);
        assertThat(ctl.run("import", keys).out()).isEqualTo("imported 4 keys\n");
    }

    @Test
    void countsTheWrittenKeysAndPrintsTheCommandThatContinuesAfterAFailure() {
        deleteLargeValues();

        Program failed =
                ctl.run("rollback a/ --prefix --rev 5 --yes --ignore-quotas --plan " + work.resolve("plan"), "");
        assertThat(failed.err()).contains("database space exceeded", "incomplete", "may need --include-doubtful");
        assertThat(failed.out())
                .contains("restored " + ok("export").lines().count() + " keys")
                .doesNotContain("may");
        ok("compact 6 --physical");
        ok("defrag");
        assertThat(ctl.run("import", "{\"key\":\"small\",\"value\":\"1\"}").err())
                .contains("database space exceeded", "quoratectl doctor");
        ok("alarm disarm");
        follow(failed.err());

        assertThat(ok("du -w json")).contains("\"total\":{\"keys\":4,\"bytes\":2400012}");
    }

    @Test
    void repeatsTheConnectionFlagsWithoutSecrets() {
        deleteByMistake();
        List.of("user add root:secret", "user grant-role root root", "auth enable")
                .forEach(this::ok);

        assertThat(ok("rollback a/ --prefix --rev 5 --user root:secret --insecure-skip-tls-verify=false --plan "
                        + work.resolve("plan")))
                .contains("`quoratectl --insecure-skip-tls-verify=false --user=root rollback --yes --resume ")
                .doesNotContain("secret");
    }

    @Test
    void checksTheQuotasPerPrefixAndShowsThemInDu() throws IOException {
        Path rules = Files.writeString(
                work.resolve("rules"),
                "reject each-child a/ keys=2\nreject prefix b bytes=5000B\nwarn prefix c keys=0\nend\n");
        try (EmbeddedMember limited = member(Map.of("prefix-quota-file", rules.toString()))) {
            InProcessCtl root = new InProcessCtl(limited.clientUrls().get(0));
            List.of(
                            "put a/x/1 1",
                            "put a/x/2 2",
                            "del a/x/1",
                            "put a/x/3 3",
                            "user add root:pw",
                            "user grant-role root root",
                            "user add u:pw",
                            "role add r",
                            "role grant-permission r --prefix readwrite b",
                            "user grant-role u r",
                            "auth enable")
                    .forEach(line ->
                            assertThat(root.run(line, "").exitCode()).as(line).isZero());
            String line = "rollback a/ --prefix --rev 3 --yes --user root:pw --plan " + work.resolve("plan");

            assertThat(root.run(line + " --only-deleted", "").err())
                    .contains("no key was written", "add 1 keys", "quota of a/x/ (reject): 2 of 2 keys");
            assertThat(root.run(line + "2", "").out()).contains("restored 1 keys, changed 0, deleted 1;");

            String large = "{\"key\":\"b1\",\"value\":\"" + "x".repeat(3000) + "\"}{\"key\":\"c\",\"value\":\"\"}";
            for (int run = 0; run < 2; run++) { // the second run adds nothing
                assertThat(root.run("import --user root:pw", large)).isEqualTo(new Program(0, "imported 2 keys\n", ""));
            }
            assertThat(root.run("import --user root:pw", large.replace("b1", "b2"))
                            .err())
                    .contains("exceeds the quota of b (reject)", "nothing was imported");
            assertThat(root.run("import --user u:pw", "{\"key\":\"b3\",\"value\":\"\"}"))
                    .isEqualTo(new Program(0, "imported 1 keys\n", ""));

            assertThat(root.run("du --user root:pw", "").err())
                    .contains("quota of a/x/ (reject): 2 of 2 keys", "quota of c (warn): 1 of 0 keys", "of 5.0 kB");
            assertThat(root.run("du a/y/ -w json --user root:pw", "").out())
                    .endsWith("\"quotas\":[{\"prefix\":\"a/y/\",\"action\":\"reject\",\"max_keys\":2,\"max_bytes\":-1,"
                            + "\"keys\":0,\"bytes\":0}]}\n");
        }
    }

    private String lease() {
        return ok("lease grant 600").split(" ", -1)[1];
    }

    @Test
    void restoresKeysWithALiveLeaseOnlyOnRequest() {
        String lease = lease();
        ok("put a 1 --lease " + lease);
        ok("del a");
        String line = "rollback a --rev 2 --yes --plan " + work.resolve("plan");

        assertThat(ok("rollback a --rev 2")).contains("--with-leases restores it");
        assertThat(error(line)).contains("nothing was rolled back");
        assertThat(ok(line + " --with-leases")).contains("restored 1 keys");
        ok("lease revoke " + lease);
        assertThat(ok("export")).isEmpty();
        assertThat(ctl.run(line + "2 --with-leases", "").out()).contains("skip a: its lease has expired");
        assertThat(ok("rollback --yes --resume " + work.resolve("plan"))).contains("already finished");
    }

    @Test
    void resumesAfterTheLeaseOfTheWrongValueHasExpired() {
        String lease = lease();
        ok("put a right");
        ok("put a wrong --lease " + lease);
        String preview = ok("rollback a --rev 2 --plan " + work.resolve("plan"));
        ok("lease revoke " + lease);

        assertThat(follow(preview)).startsWith("restored 1 keys");
        assertThat(error("rollback --yes --undo " + work.resolve("plan"))).contains("nothing was rolled back");
        assertThat(ok("get a")).isEqualTo("a\nright\n");
    }

    @Test
    void undoesAfterTheLeaseOfTheRestoredValueHasExpired() {
        String lease = lease();
        ok("put a/1 old --lease " + lease);
        ok("put a/2 old --lease " + lease);
        ok("put a/1 permanent");
        ok("del a/2");
        ok("rollback a/ --prefix --rev 3 --with-leases --yes --plan " + work.resolve("plan"));
        ok("lease revoke " + lease);

        assertThat(ok("rollback --yes --undo " + work.resolve("plan")))
                .startsWith("restored 1 keys, changed 0, deleted 0;");
        assertThat(ok("get a/ --prefix")).isEqualTo("a/1\npermanent\n");
    }

    @Test
    void splitsARejectedTransactionAlthoughAnotherClientHasMadeItsFirstChange() {
        "abcdefghijkl".chars().forEach(name -> ok("put a/" + (char) name + " 1"));
        Path plan = work.resolve("plan");
        Runnable other = () -> {
            if (Files.exists(plan)) {
                member.kv()
                        .deleteRange(DeleteRangeRequest.of(KeyRange.single(Bytes.utf8("a/a"))))
                        .join();
            }
        };

        Program result =
                new InProcessCtl(ctl.endpoint(), other).run("rollback a/ --prefix --rev 1 --yes --plan " + plan, "");

        assertThat(result.out()).contains("deleted 11; skipped 0 with a lease, 1 changed by other clients");
        assertThat(ok("export")).isEmpty();
    }

    @Test
    void keepsAFileThatAppearsWhileASnapshotIsSaved() throws IOException {
        Path ofAnotherRun = Files.writeString(work.resolve("db.part"), "unfinished");
        Path file = work.resolve("db");
        Runnable other =
                () -> assertThatCode(() -> Files.writeString(file, "only copy")).doesNotThrowAnyException();

        assertThat(new InProcessCtl(ctl.endpoint(), other)
                        .run("snapshot save --latest --no-clobber " + file, "")
                        .err())
                .contains("already exists");
        assertThat(file).hasContent("only copy");
        assertThat(ofAnotherRun).hasContent("unfinished");
        assertThat(work.toFile().list()).containsExactlyInAnyOrder("db", "db.part");
    }

    @Test
    void writesNothingIfAValueIsTooLargeOrThePlanCannotBeSaved() {
        ok("put a/1 1");
        ctl.run("put a/2", "x".repeat(5000));
        ok("del a/ --prefix");
        String line = "rollback a/ --prefix --rev 3 --yes --plan ";

        assertThat(error(line + work.resolve("plan") + " --max-request-bytes 4000"))
                .contains("cannot write a/2", "no key was written");
        assertThat(error(line + work.resolve("missing/plan"))).contains("cannot save the plan");
        assertThat(ok("export")).isEmpty();
    }

    @Test
    void refusesBadArguments() {
        assertThat(error("rollback a")).contains("needs `--rev` or `--snapshot`");
        assertThat(error("rollback --rev 1")).contains("needs one key");
        assertThat(error("rollback a --rev 0")).contains("at least 1");
        assertThat(error("rollback a --rev 9")).contains("future revision");
        assertThat(error("rollback --undo a --only-deleted")).contains("take only a plan file");
        assertThat(error("rollback a --rev 1 --include-doubtful")).contains("needs `--resume` or `--undo`");
    }

    @Test
    void keepsThePlanIfTheStoreIsAlreadyFull() {
        deleteByMistake();
        member.maintenance()
                .alarm(new AlarmRequest(AlarmAction.ACTIVATE, 1, AlarmType.NOSPACE))
                .join();

        String error = error("rollback a/ --prefix --rev 5 --yes --plan " + work.resolve("plan"));
        assertThat(error).contains("may need --include-doubtful");
        ok("compact 6 --physical");
        ok("alarm disarm");

        assertThat(follow(error)).startsWith("restored 4 keys");
    }

    @Test
    void overwritesNoValueThatAnUndoCouldNotWriteBack() {
        ok("put a small");
        ctl.run("put a", "x".repeat(5000));

        assertThat(error("rollback a --rev 2 --yes --max-request-bytes 4000 --plan " + work.resolve("plan")))
                .contains("could not undo the change of a");
        assertThat(ok("get a")).contains("xxx");
    }

    @Test
    void deletesNothingForAPlanThatWasNeverAppliedOrASnapshotWithoutThePrefix() {
        Path empty = work.resolve("db");
        ok("snapshot save " + empty);
        deleteByMistake();
        assertThat(ok("rollback a/ --prefix --rev 5 --plan " + work.resolve("dry")))
                .contains("run `quoratectl rollback --yes --resume");
        ok("put a/1 1");

        assertThat(error("rollback --yes --undo " + work.resolve("dry"))).contains("never applied");
        assertThat(error("rollback a/ --prefix --yes --snapshot " + empty)).contains("no key with this prefix");
        assertThat(ctl.run("rollback a/ --rev 5", "").err()).contains("add --prefix");
        assertThat(error("rollback a/ --rev 5 --yes --plan " + work.resolve("none")))
                .contains("add --prefix");
        assertThat(ok("get a/1")).isEqualTo("a/1\n1\n");
    }
}
