/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.harness.Transports;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Users, roles and tokens in a cluster of real etcd and Quorate members. */
class AuthReplicationIT {
    private static final String AS_ROOT = "--user=root:secret";
    private static final String AS_ANN = "--user=ann:secret";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    private static void run(Member member, String... arguments) throws IOException, InterruptedException {
        Program result = member.etcdctl(arguments);
        assertThat(result.exitCode()).as("%s", result).isZero();
    }

    private static void assertRejected(String reason, Member member, String... arguments)
            throws IOException, InterruptedException {
        Program result = member.etcdctl(arguments);
        assertThat(result.exitCode()).as("%s", result).isNotZero();
        assertThat(result.err()).contains(reason);
    }

    @Test
    void membersStoreTheSameUsersAndRoles() throws IOException, InterruptedException {
        assumeTrue(Transports.isSupportedByRealEtcd(), "real etcd does not support the selected peer transport");
        List<Path> programs =
                List.of(TestPrograms.etcdProgramOrSkip("etcd"), TestPrograms.quorate(), TestPrograms.quorate());
        try (ClusterProcess cluster = ClusterProcess.onLoopback(work, programs, "--bcrypt-cost=4")) {
            Member etcd = cluster.member(0);
            assertSame(cluster);
            manageUsersAndRoles(etcd);
            assertSame(cluster);

            cluster.makeLeader(cluster.member(1));
            run(etcd, "auth", "enable");
            run(etcd, "user", "add", "late:secret", AS_ROOT);
            assertRejected("permission denied", etcd, "user", "add", "never:secret", AS_ANN);
            run(etcd, "put", "app/1", "x", AS_ANN);
            assertRejected("permission denied", etcd, "put", "other", "x", AS_ANN);
            assertRejected("user name is empty", cluster.member(1), "put", "app/2", "x");
            expireLease(etcd);
            run(etcd, "role", "delete", "writer", AS_ROOT);
            run(etcd, "auth", "disable", AS_ROOT);
            run(cluster.member(2), "put", "app/3", "x");
            assertSame(cluster);

            manageUsersAndRolesOf(cluster.member(2));
            assertSame(cluster);

            cluster.member(1).process().stop();
            run(etcd, "user", "delete", "late");
            cluster.member(1).restart();
            assertSame(cluster);
        }
    }

    @Test
    void membersAcceptAHashWithLineBreaksOrReportIt() throws IOException, InterruptedException {
        assumeTrue(Transports.isSupportedByRealEtcd(), "real etcd does not support the selected peer transport");
        String hashOfAllmine = "$2a$10$XajjQvNhvvRt5GSeFk1xFeyqRrsxkhBkUiQeg0dt.wU1qD4aFDcga\n";
        String wrapped = Base64.getMimeEncoder().encodeToString(hashOfAllmine.getBytes(StandardCharsets.UTF_8));
        List<Path> programs = List.of(TestPrograms.etcdProgramOrSkip("etcd"), TestPrograms.quorate());
        try (ClusterProcess cluster = ClusterProcess.onLoopback(work, programs, "--bcrypt-cost=4");
                TokenClient etcd = new TokenClient(cluster.member(0));
                TokenClient quorate = new TokenClient(cluster.member(1))) {
            Member ours = cluster.member(1);
            run(ours, "user", "add", "root:secret");
            run(ours, "user", "grant-role", "root", "root");
            run(ours, "user", "add", "ann:secret");
            quorate.setHash("root", wrapped);
            etcd.setHash("ann", wrapped);
            run(ours, "auth", "enable");

            assertThat(List.of(etcd.logIn("root", "allmine"), quorate.logIn("root", "allmine")))
                    .doesNotContain("");
            assertThat(etcd.logIn("ann", "allmine")).isNotEmpty();
            assertThat(quorate.logIn("ann", "secret")).isNotEmpty(); // as in earlier releases, whose logs are replayed
            ours.process().awaitLine("hash with a line break");
            assertThat(ours.process().log())
                    .filteredOn(line -> line.contains("hash with a line break"))
                    .singleElement()
                    .asString()
                    .contains("error", "ann", "set the password again")
                    .doesNotContain(wrapped.substring(0, 20));
        }
    }

    /** Changes made through a Quorate member. */
    private static void manageUsersAndRolesOf(Member quorate) throws IOException, InterruptedException {
        run(quorate, "user", "add", "carl:secret");
        run(quorate, "role", "add", "more");
        run(quorate, "role", "grant-permission", "more", "read", "x", "y");
        run(quorate, "user", "grant-role", "carl", "more");
        run(quorate, "auth", "enable");
        run(quorate, "role", "revoke-permission", "more", "x", "y", AS_ROOT);
        run(quorate, "user", "delete", "carl", AS_ROOT);
        run(quorate, "auth", "disable", AS_ROOT);
    }

    @Test
    void membersAcceptTheTokensAndRightsOfEachOther() throws IOException, InterruptedException {
        assumeTrue(Transports.isSupportedByRealEtcd(), "real etcd does not support the selected peer transport");
        List<Path> programs =
                List.of(TestPrograms.etcdProgramOrSkip("etcd"), TestPrograms.quorate(), TestPrograms.quorate());
        try (ClusterProcess cluster = ClusterProcess.onLoopback(
                work, programs, "--bcrypt-cost=4", "--snapshot-count=40", "--snapshot-catchup-entries=5")) {
            Member first = cluster.member(0);
            manageUsersAndRoles(first);
            run(first, "put", "app/1", "one");
            run(first, "put", "other", "two");
            run(first, "auth", "enable");
            for (Member member : cluster.members()) {
                assertTokensWork(cluster, member);
            }

            Member returning = cluster.member(2);
            String old;
            try (TokenClient client = new TokenClient(returning)) {
                old = client.logIn("ann", "secret");
            }
            returning.process().stop();
            for (int i = 0; i < 60; i++) { // more entries than the log keeps, so that the member needs a snapshot
                run(first, "put", "app/1", "one", AS_ROOT);
            }
            run(first, "user", "add", "late:secret", AS_ROOT);
            run(first, "user", "grant-role", "late", "writer", AS_ROOT);
            returning.restart();
            run(returning, "put", "app/1", "one", "--user=late:secret");
            assertRejected("permission denied", returning, "get", "other", "--user=late:secret");
            try (TokenClient client = new TokenClient(returning)) {
                assertThat(client.read("app/1", old, true)).isEqualTo("etcdserver: invalid auth token");
            }
            for (Member member : cluster.members()) {
                assertTokensWork(cluster, member);
            }
        }
    }

    /**
     * Uses the token of a login at one member at all members at once. Quorate accepts it even if it has not applied the
     * login yet. Real etcd may refuse it then, so it gets linearizable reads.
     */
    private static void assertTokensWork(ClusterProcess cluster, Member issuer) {
        try (TokenClient client = new TokenClient(issuer)) {
            String token = client.logIn("ann", "secret");
            for (Member member : cluster.members()) {
                boolean serializable = !member.equals(cluster.member(0));
                try (TokenClient other = new TokenClient(member)) {
                    assertThat(other.read("app/1", token, serializable))
                            .as("token of %s used at %s", issuer.name(), member.name())
                            .isEqualTo("one");
                    assertThat(other.read("other", token, serializable)).isEqualTo("etcdserver: permission denied");
                    assertThat(other.read("app/1", "x" + token, serializable))
                            .isEqualTo("etcdserver: invalid auth token");
                }
            }
        }
    }

    /** The leader, a Quorate member, revokes expired leases regardless of the user that granted them. */
    private static void expireLease(Member etcd) throws IOException, InterruptedException {
        String lease = etcd.etcdctl("lease", "grant", "2", AS_ANN).out().split(" ")[1];
        run(etcd, "put", "app/leased", "x", "--lease=" + lease, AS_ANN);
        ClusterProcess.retryUntilSuccess(() -> {
            Program result = etcd.etcdctl("get", "app/leased", AS_ANN);
            return result.out().isEmpty() ? result : new Program(1, result.out(), "the key still exists");
        });
    }

    /** Runs each authentication command once, and some that are rejected. */
    private static void manageUsersAndRoles(Member etcd) throws IOException, InterruptedException {
        run(etcd, "user", "add", "root:secret");
        run(etcd, "user", "add", "ann:secret");
        run(etcd, "user", "add", "machine", "--no-password");
        assertRejected("user name already exists", etcd, "user", "add", "ann:other");
        run(etcd, "role", "add", "writer");
        run(etcd, "role", "add", "reader");
        run(etcd, "role", "grant-permission", "writer", "readwrite", "app/", "--prefix");
        run(etcd, "role", "grant-permission", "writer", "write", "a");
        run(etcd, "role", "grant-permission", "reader", "read", "b", "--from-key");
        run(etcd, "role", "grant-permission", "reader", "read", "c", "d");
        run(etcd, "role", "revoke-permission", "reader", "c", "d");
        assertRejected("role name not found", etcd, "role", "grant-permission", "nobody", "read", "c");
        run(etcd, "user", "grant-role", "root", "root");
        run(etcd, "user", "grant-role", "ann", "writer");
        run(etcd, "user", "grant-role", "ann", "reader");
        run(etcd, "user", "revoke-role", "ann", "reader");
        run(etcd, "user", "list");
        run(etcd, "user", "get", "ann");
    }

    private void assertSame(ClusterProcess cluster) throws IOException, InterruptedException {
        List<Long> hashes = cluster.hashes(); // waits until all members have applied the same revision
        assertThat(Set.copyOf(hashes))
                .as("key-value hashes of the members: %s", hashes)
                .hasSize(1);
        List<Map<String, String>> rows = new ArrayList<>();
        for (Member member : cluster.members()) {
            Path file = work.resolve(member.name() + ".snapshot");
            ClusterProcess.retryUntilSuccess(() -> member.etcdctl("snapshot", "save", file.toString()));
            rows.add(authRows(file));
        }
        assertThat(rows.get(0)).containsKey("auth authRevision");
        assertThat(rows.get(1)).isEqualTo(rows.get(0));
        assertThat(rows.get(2)).isEqualTo(rows.get(0));
    }

    private static Map<String, String> authRows(Path snapshot) {
        SnapshotFormat format =
                ServiceLoader.load(SnapshotFormat.class).findFirst().orElseThrow();
        Map<String, String> rows = new TreeMap<>();
        try (SnapshotFile file = format.open(snapshot)) {
            for (String bucket : List.of("auth", "authUsers", "authRoles")) {
                try (Cursor cursor = file.scan(bucket)) {
                    while (cursor.next()) {
                        rows.put(bucket + " " + cursor.key().toUtf8(), String.valueOf(cursor.value()));
                    }
                }
            }
        }
        return rows;
    }
}
