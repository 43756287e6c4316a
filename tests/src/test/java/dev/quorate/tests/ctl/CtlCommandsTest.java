/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Program;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Output and exit codes of the commands against a new member. Needs neither etcd nor a process. */
@Timeout(180)
@Tag("slow")
class CtlCommandsTest {
    private final EmbeddedMember member = member();
    private final String endpoint = member.clientUrls().get(0);

    private static EmbeddedMember member() {
        return EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
    }

    @AfterEach
    void stop() {
        member.close();
    }

    private RunningCommand start(String line) {
        return new RunningCommand(endpoint, line, InputStream.nullInputStream());
    }

    private Program run(String line, String input) {
        return new RunningCommand(endpoint, line, new ByteArrayInputStream(input.getBytes(UTF_8))).result();
    }

    private String output(String line) {
        Program result = run(line, "");
        assertThat(result).as(line).isEqualTo(new Program(0, result.out(), ""));
        return result.out();
    }

    private void prints(String line, String... lines) {
        assertThat(output(line).lines()).as(line).containsExactly(lines);
    }

    private void fails(String line, int code, String error) {
        assertThat(run(line, "")).as(line).isEqualTo(new Program(code, "", "Error: " + error + "\n"));
    }

    private long memberId() {
        return member.maintenance().status().join().header().memberId();
    }

    private static void awaitKeys(EmbeddedMember member, String prefix, int count) {
        RangeRequest all = RangeRequest.of(KeyRange.prefix(Bytes.utf8(prefix)));
        Conditions.await(
                count + " keys below " + prefix,
                () -> member.kv().range(all).join().count() == count);
    }

    @Test
    void writesReadsAndDeletesKeys() {
        prints("put a/b 1", "OK");
        prints("put a/c 2", "OK");
        prints("put a/b 3 --prev-kv", "OK", "a/b", "1");
        prints("get a/b --rev 2", "a/b", "1");
        prints("get a --prefix --sort-by MODIFY --print-value-only", "2", "3");
        prints("get a --prefix --stream", "a/b", "3", "a/c", "2");
        prints("get missing --stream");
        prints("compaction 4", "compacted revision 4");
        fails("get a/b --rev 2", 1, "etcdserver: mvcc: required revision has been compacted");
        fails("get a/b --rev 2 --stream", 1, "etcdserver: mvcc: required revision has been compacted");
        fails("put a 1 --lease 1", 1, "etcdserver: requested lease not found");
        fails("get", 128, "get command needs one argument as key and an optional argument as range_end");
        prints("del a --prefix --prev-kv", "2", "a/b", "3", "a/c", "2");
    }

    @Test
    void printsEachFormat() {
        output("put k v");

        assertThat(output("get k -w json"))
                .startsWith("{\"header\":{\"cluster_id\":")
                .endsWith("\"kvs\":[{\"key\":\"aw==\",\"create_revision\":2,\"mod_revision\":2,\"version\":1,"
                        + "\"value\":\"dg==\"}],\"count\":1}\n");
        assertThat(output("get k -w fields").lines())
                .containsSubsequence("\"Revision\" : 2", "\"Key\" : \"k\"", "\"Value\" : \"v\"", "\"Count\" : 1");
        assertThat(output("get k -w protobuf")).contains("\n\1k\20\2\30\2 \1*\1v");
        prints("get k --hex", "\\x6b", "\\x76");
        assertThat(output("member list -w table")).contains("IS LEARNER", "│ started │ default │");
        assertThat(run("get k -w table", "").err()).isEqualTo("Error: table not supported as output format\n");
    }

    @Test
    void runsBothBranchesOfATransaction() {
        String input = "version(\"k\") = \"0\"\n\nput k v\n\nget k\ndel k\n\n";

        assertThat(run("txn", input)).isEqualTo(new Program(0, "SUCCESS\n\nOK\n", ""));
        assertThat(run("txn", input)).isEqualTo(new Program(0, "FAILURE\n\nk\nv\n\n1\n", ""));
    }

    @Test
    void watchesFromARevisionUnlessItIsCompacted() {
        output("put k 1");
        try (RunningCommand watch = start("watch k --rev 2 --prev-kv")) {
            output("del k");
            watch.awaitOutput("PUT\nk\n1\nDELETE\nk\n1\nk\n\n");
        }

        output("compaction 3");
        assertThat(run("watch k --rev 2", "")).isEqualTo(new Program(5, "", """
            watch was canceled (etcdserver: mvcc: required revision has been compacted)
            Error: watch is canceled by the server
            """));
    }

    @Test
    void takesWatchesAndProgressRequestsFromItsInput() throws IOException {
        output("put k 1");
        PipedOutputStream input = new PipedOutputStream();
        RunningCommand watch = new RunningCommand(endpoint, "watch -i", new PipedInputStream(input));
        try (input) {
            input.write("watch k --rev 2\n".getBytes(UTF_8));
            input.flush();
            watch.awaitOutput("PUT\nk\n1\n");
            while (!watch.output().contains("progress notify: 2\n")) { // a watch that is catching up gets no answer
                input.write("progress\n".getBytes(UTF_8));
                input.flush();
            }
        }
        assertThat(watch.result().exitCode()).isEqualTo(3);
    }

    @Test
    void managesALease() {
        String granted = output("lease grant 600");
        assertThat(granted).matches("lease [0-9a-f]{16} granted with TTL\\(600s\\)\n");
        String id = granted.split(" ", -1)[1];
        output("put k v --lease " + id);

        prints("lease list", "found 1 leases", id);
        assertThat(output("lease timetolive --keys " + id)).endsWith("attached keys([k])\n");
        prints("lease keep-alive --once " + id, "lease " + id + " keepalived with TTL(600)");
        prints("lease revoke " + id, "lease " + id + " revoked");
        prints("get k");
        prints("lease timetolive " + id, "lease " + id + " already expired");
        prints("lease keep-alive " + id, "lease " + id + " expired or revoked.");
        fails("lease keep-alive --once " + id, 2, "etcdserver: requested lease not found");
        fails("lease revoke " + id, 1, "failed to revoke lease (etcdserver: requested lease not found)");
    }

    @Test
    void renewsALeaseUntilItIsRevoked() {
        String id = output("lease grant 9").split(" ", -1)[1];
        String renewed = "lease " + id + " keepalived with TTL(9)\n";
        try (RunningCommand renewals = start("lease keep-alive " + id)) {
            renewals.awaitOutput(renewed);
            output("lease revoke " + id);

            assertThat(renewals.result().exitCode()).isZero();
            assertThat(renewals.output().replace(renewed, "")).isEqualTo("lease " + id + " expired or revoked.\n");
        }
    }

    @Test
    void passesALockOnAndLeavesNoKeyAfterASignal() {
        try (RunningCommand first = start("lock m --ttl 600")) {
            assertThat(first.awaitOutput("\n\n")).matches("m/[0-9a-f]+\n\n");
            RunningCommand impatient = start("lock m --ttl 600");
            awaitKeys(member, "m/", 2);
            assertThat(impatient.signal()).isEqualTo(new Program(1, "", "Error: context canceled\n"));
            assertThat(output("get m/ --prefix")).isEqualTo(first.output());

            RunningCommand second = start("lock m --ttl 600");
            awaitKeys(member, "m/", 2);
            assertThat(second.output()).isEmpty();
            assertThat(first.signal().exitCode()).isZero();
            second.awaitOutput("\n\n");
            assertThat(second.signal().exitCode()).isZero();
            prints("get m/ --prefix");
        }
    }

    @Test
    void endsWithTheExitCodeOfTheProgramUnderALock() {
        prints("lock m true");
        fails("lock m false", 1, "exit status 1");
        prints("get m/ --prefix");
    }

    @Test
    void doesNotTakeALockWhoseKeyWasDeletedWhileItWaited() {
        try (RunningCommand holder = start("lock m --ttl 600")) {
            holder.awaitOutput("\n\n");
            RunningCommand waiter = start("lock m --ttl 600");
            awaitKeys(member, "m/", 2);
            output("del m/ --prefix");

            assertThat(waiter.result()).isEqualTo(new Program(1, "", "Error: mutex: session is expired\n"));
        }
    }

    @Test
    void givesUpALockWhoseKeyWasDeleted() {
        try (RunningCommand holder = start("lock m --ttl 600")) {
            String key = holder.awaitOutput("\n\n");
            output("del m/ --prefix");

            assertThat(holder.result()).isEqualTo(new Program(1, key, "Error: session expired\n"));
        }
    }

    @Test
    void etcdctlWarnsWhileAProgramRunsWithoutItsLock(@TempDir Path job) throws IOException {
        Path script =
                Files.writeString(job.resolve("job.sh"), "touch \"$0.runs\"; while [ -e \"$0\" ]; do sleep 0.1; done");
        try (RunningCommand holder = start("etcdctl lock m --ttl 600 sh " + script)) {
            try {
                Conditions.await("the program", () -> Files.exists(job.resolve("job.sh.runs")));
                assertThat(holder.errors()).isEmpty();
                output("del m/ --prefix");

                Conditions.await("the warning", () -> holder.errors().startsWith("Warning: the lock is lost"));
            } finally {
                Files.delete(script);
            }
            assertThat(holder.result().exitCode()).isZero();
        }
    }

    @Test
    void givesUpALockWhenTheClusterStaysUnreachable() {
        try (RunningCommand holder = start("lock m --ttl 4")) {
            holder.awaitOutput("\n\n");
            member.close();

            assertThat(holder.result().exitCode()).isEqualTo(1);
            assertThat(holder.result().err()).endsWith("Error: session expired\n");
        }
    }

    @Test
    void endsAWaiterAndASignaledHolderWhenTheClusterStaysUnreachable() {
        try (RunningCommand holder = start("lock m --ttl 4")) {
            holder.awaitOutput("\n\n");
            try (RunningCommand waiter = start("lock m --ttl 4 true")) {
                awaitKeys(member, "m/", 2);
                member.close();

                Program signaled = holder.signal();
                assertThat(signaled.exitCode()).as(signaled.err()).isEqualTo(1);
                assertThat(waiter.result().exitCode()).isEqualTo(1);
            }
        }
    }

    @Test
    void electsCandidatesInTurnAndReportsThem() {
        try (RunningCommand listener = start("elect -l e");
                RunningCommand first = start("elect e one")) {
            first.awaitOutput("\none\n");
            listener.awaitOutput("\none\n");
            RunningCommand second = start("elect e two");
            awaitKeys(member, "e/", 2);
            assertThat(first.signal().exitCode()).isZero();
            second.awaitOutput("\ntwo\n");
            listener.awaitOutput("\ntwo\n");

            assertThat(listener.signal()).isEqualTo(new Program(0, first.output() + second.output(), ""));
            assertThat(second.signal().exitCode()).isZero();
            prints("get e/ --prefix");
        }
    }

    @Test
    void doesNotLeadWithAKeyThatWasDeletedWhileItWaited() {
        try (RunningCommand leader = start("elect e one")) {
            leader.awaitOutput("\none\n");
            RunningCommand waiter = start("elect e two");
            awaitKeys(member, "e/", 2);
            output("del e/ --prefix");

            assertThat(waiter.result()).isEqualTo(new Program(1, "", "Error: mutex: session is expired\n"));
        }
    }

    @Test
    void listsMembersAndEndpoints() {
        String id = Long.toHexString(memberId());

        assertThat(output("member list")).startsWith(id + ", started, ").endsWith(", false\n");
        fails("member remove 1", 1, "etcdserver: member not found");
        fails("member promote 1", 1, "etcdserver: member not found");
        fails("move-leader 1", 1, "etcdserver: bad leader transferee");
        assertThat(output("endpoint status")).startsWith(endpoint + ", " + id + ", 3.7.");
        assertThat(output("endpoint hashkv"))
                .startsWith(endpoint + ", "
                        + Integer.toUnsignedString(
                                member.maintenance().hashKv(0).join().hash()));
        assertThat(output("endpoint health")).startsWith(endpoint + " is healthy");
        assertThat(output("defrag")).startsWith("Finished defragmenting etcd member[" + endpoint + "]");
    }

    @Test
    void reportsAndDisarmsAnAlarm() {
        member.maintenance()
                .alarm(new AlarmRequest(AlarmAction.ACTIVATE, memberId(), AlarmType.NOSPACE))
                .join();
        String alarm = "memberID:" + Long.toUnsignedString(memberId()) + " alarm:NOSPACE";

        assertThat(output("alarm list")).startsWith(alarm);
        assertThat(run("endpoint health", "").err()).contains("Active Alarm(s): NOSPACE", "unhealthy cluster");
        assertThat(output("alarm disarm")).startsWith(alarm);
        prints("alarm list");
    }

    @Test
    void passesOverAnEndpointThatStaysSilent() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            String both = "127.0.0.1:" + silent.getLocalPort() + "," + endpoint;
            for (int i = 0; i < 4; i++) {
                assertThat(new RunningCommand(both, "put k v", InputStream.nullInputStream()).result())
                        .isEqualTo(new Program(0, "OK\n", ""));
            }
        }
    }

    @Test
    void managesUsersAndRolesAndLogsIn() {
        prints("user add root:secret", "User root created");
        prints("user add reader:word", "User reader created");
        prints("role add r", "Role r created");
        prints("role grant-permission r read a --prefix", "Role r updated");
        prints("user grant-role reader r", "Role r is granted to user reader");
        prints("user get reader", "User: reader", "Roles: r");
        prints("role get r", "Role r", "KV Read:", "\t[a, b) (prefix a)", "KV Write:");
        prints("user list", "reader", "root");
        prints("auth enable", "Authentication Enabled");

        fails("get a", 1, "etcdserver: user name is empty");
        fails("get a --user reader:wrong", 2, "etcdserver: authentication failed, invalid user ID or password");
        fails("put a 1 --user reader:word", 1, "etcdserver: permission denied");
        prints("get a --user reader:word");
        assertThat(output("auth status --user root:secret")).startsWith("Authentication Status: true\n");
        prints("auth disable --user root:secret", "Authentication Disabled");

        prints("role list --user root:secret", "r", "root");
        prints("role revoke-permission r a --prefix", "Permission of range [a, b) is revoked from role r");
        prints("user revoke-role reader r", "Role r is revoked from user reader");
        prints("role delete r", "Role r deleted");
        prints("user delete reader", "User reader deleted");
        fails("user get reader", 1, "etcdserver: user name not found");
    }

    @Test
    void savesASnapshot(@TempDir Path folder) {
        Path file = folder.resolve("snapshot.db");
        output("put k v");

        assertThat(output("snapshot save " + file)).startsWith("Snapshot saved at " + file + "\n");
        assertThat(output("snapshot status -w json " + file)).contains("\"revision\":2,\"totalKey\":1,");
    }

    @Test
    void quotesKeysThatWouldControlTheTerminal() {
        output("put odd/\u001b[2Jx/plain 1");

        prints("tree odd/", "odd/", "└── \"\\x1b[2Jx\"/", "    └── plain", "1 keys");
        prints("tree odd/\u001b[2Jx/", "\"odd/\\x1b[2Jx/\"", "└── plain", "1 keys");
    }

    @Test
    void refusesAnOversizedCaFile(@TempDir Path directory) throws IOException {
        Path file = Files.write(directory.resolve("ca.pem"), new byte[17 << 20]);
        Program get = new InProcessCtl("https://127.0.0.1:1").run("get a --cacert " + file, "");

        assertThat(get.err()).contains(file + ": it is larger than 16 MiB");
    }

    @Test
    void importsAndShowsKeys() {
        String keys = "{\"key\":\"a/b\",\"value\":\"1\"}\n{\"key\":\"a/c\",\"value\":\"2\"}\n";

        assertThat(run("import", keys)).isEqualTo(new Program(0, "imported 2 keys\n", ""));
        assertThat(output("export a/")).isEqualTo(keys);
        prints("tree a/", "a/", "├── b", "└── c", "2 keys");
        prints("tree --depth 1", ".", "└── a/ (2 keys)", "2 keys");
        prints("tree --depth 2", ".", "└── a/", "    ├── b", "    └── c", "2 keys");
        output("put a/b 3");
        prints("history a/b", "revision 2: PUT, version 1", "  + 1", "revision 3: PUT, version 2", "  - 1", "  + 3");
    }

    @Test
    @SuppressWarnings("try") // the mirror only has to run
    void mirrorsKeysAndTheirChanges() {
        output("put a/1 v");
        try (EmbeddedMember other = member();
                RunningCommand mirror = start("make-mirror --prefix a/ --dest-prefix b/ "
                        + other.clientUrls().get(0))) {
            awaitKeys(other, "b/1", 1);
            output("put a/2 v");
            output("del a/1");
            awaitKeys(other, "b/1", 0);
            awaitKeys(other, "b/2", 1);
        }
    }
}
