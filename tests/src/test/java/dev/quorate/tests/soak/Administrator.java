/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.log.postgres.TestPostgres;
import dev.quorate.log.postgres.TestPostgres.Database;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The tasks of the database's administrator, and the corruption of a snapshot. Each checks its own outcome. None loses
 * a write, so the checker makes no exception for them.
 */
record Administrator(Cluster cluster, Databases databases, History history, SplittableRandom random) {
    private static final String CORRUPT = "database.corrupt";
    private static final int PAGE_BYTES = 8192;

    /** Longer than the 15 s for which a former primary may serve reads, and than the timeout of an append. */
    private static final Duration MOVE_DELAY = Duration.ofSeconds(20);

    /** Rewrites all tables several times, because only a call at the moment of the swap is at risk. */
    void repack() {
        Database database = superuser();
        String files = "SELECT string_agg(relfilenode::text, ' ') FROM pg_class"
                + " WHERE relnamespace = 'quorate'::regnamespace AND relkind = 'r'";
        database.sql("CREATE EXTENSION pg_repack");
        for (int i = 0; i < 5; i++) {
            String[] before = database.sql(files).split(" ", -1);
            databases.primary().repack(database, "quorate");
            assertThat(database.sql(files).split(" ", -1))
                    .as("the tables' files after pg_repack")
                    .doesNotContain(before);
        }
        database.sql("DROP EXTENSION pg_repack"); // the tables' owner could not restore a dump with it
        requireService("after pg_repack");
    }

    /** The second rotation returns to the password that the harness uses. */
    void rotatePassword() throws IOException, InterruptedException {
        withoutRestarts(() -> {
            rotateTo("rotated-" + random.nextInt(1_000_000));
            assertThatThrownBy(() -> databases.entrance().sql("SELECT 1"), "a login with the former password")
                    .hasMessageContaining("authentication failed");
            rotateTo(TestPostgres.PASSWORD);
        });
    }

    /** The file changes late, so the instances first try the former password. */
    private void rotateTo(String password) throws IOException {
        databases.primary().changePassword(databases.entrance(), password);
        cluster.voters.forEach(member -> databases.relay(member).closeConnections());
        Conditions.pause(Duration.ofMillis(random.nextInt(3000)));
        databases.writePasswordFile(password);
        requireService("with a new password");
    }

    /**
     * As with a DNS name, only new connections follow the address. The former primary stays up and keeps the open ones.
     */
    void moveAddress() throws IOException, InterruptedException {
        withoutRestarts(() -> {
            databases.awaitStandby();
            databases.standby().promote();
            Conditions.pause(MOVE_DELAY.plusMillis(random.nextInt(8000)));
            databases.leadToStandby();
            requireService("after the address has moved");
        });
        databases.replacePrimary();
        databases.addStandby();
    }

    /** Changes one bit of the newest snapshot with SQL, so only the snapshot's digest reveals it. */
    void alterPart() throws IOException, InterruptedException {
        withoutRestarts(() -> {
            long row = newestSnapshot();
            int reports = cluster.logged(CORRUPT).size();
            String offset = random.nextInt(1 << 20) + " % length(data)";
            String altered = superuser()
                    .sql("UPDATE quorate.part p SET data = set_byte(data, " + offset
                            + ", get_byte(data, " + offset + ") # 1) FROM quorate.snapshot s WHERE s.n = " + row
                            + " AND p.id = s.id AND p.number = " + random.nextInt(100) + " % s.parts RETURNING true");
            assertThat(altered).as("a part was altered").isEqualTo("t");
            requireRepair(row, reports);
        });
    }

    /** Corrupts a page of the newest snapshot on the primary's disk, so that reading it is an SQL error. */
    void corruptPage() throws IOException, InterruptedException {
        withoutRestarts(() -> {
            long row = newestSnapshot();
            int reports = cluster.logged(CORRUPT).size();
            Database database = superuser();
            String toast =
                    database.sql("SELECT reltoastrelid::regclass FROM pg_class WHERE oid = 'quorate.part'::regclass");
            // The first chunk of a snapshot has its position, so no other value begins in the same way.
            long value = number("SELECT chunk_id FROM " + toast
                    + ", quorate.part p JOIN quorate.snapshot s USING (id) WHERE s.n = " + row
                    + " AND p.number = 0 AND chunk_seq = 0 AND chunk_data = substr(p.data, 1, length(chunk_data))");
            // The page with most chunks of this part is not shared with the older snapshot.
            long page = number("SELECT mode() WITHIN GROUP (ORDER BY (ctid::text::point)[0]) FROM " + toast
                    + " WHERE chunk_id = " + value);
            Path path = Path.of(
                    database.sql("SHOW data_directory"), database.sql("SELECT pg_relation_filepath('" + toast + "')"));
            databases.primary().stop(); // or it would keep the page in its buffers
            try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
                file.seek(page * PAGE_BYTES + 8);
                file.writeLong(-1); // the server checks this part of the header even without checksums
            }
            databases.primary().start();
            assertThatThrownBy(
                            () -> database.sql("SELECT count(md5(data)) FROM quorate.part"),
                            "a read of the corrupt page")
                    .hasMessageContaining("invalid page");
            requireRepair(row, reports);
        });
        databases.switchOver(); // the page would fail each dump, and the standby has an intact one
    }

    private long newestSnapshot() {
        return Cluster.retry(
                "a snapshot", () -> number("SELECT coalesce(max(n), 0) FROM quorate.snapshot"), row -> row > 0);
    }

    /** Either the leader finds the corrupt snapshot, or an instance that starts before the repair. */
    private void requireRepair(long row, int reports) throws IOException, InterruptedException {
        if (random.nextBoolean()) {
            restartOne("with a corrupt snapshot");
        }
        Cluster.retry("the problem " + CORRUPT, () -> cluster.logged(CORRUPT).size(), count -> count > reports);
        history.say("the corrupt snapshot at row " + row + " is reported");
        Cluster.retry(
                "two snapshots after the corrupt one",
                () -> number("SELECT count(*) FROM quorate.snapshot WHERE n > " + row),
                count -> count >= 2);
        Cluster.retry(
                "a truncation past row " + row, () -> number("SELECT min(n) FROM quorate.log"), first -> first > row);
        Instance restarted = restartOne("after the repair");
        assertThat(restarted.hasLogged("skipped a corrupt snapshot"))
                .as("a corrupt snapshot after the repair")
                .isFalse();
    }

    @CanIgnoreReturnValue
    private Instance restartOne(String occasion) throws IOException, InterruptedException {
        Instance member = cluster.voters.get(random.nextInt(cluster.voters.size()));
        history.say("restart of " + member.name + " " + occasion);
        member.kill();
        member.start();
        requireService(occasion);
        return member;
    }

    /** Keeps other threads from killing an instance, which would hide that it does not recover by itself. */
    private void withoutRestarts(Soak.Action task) throws IOException, InterruptedException {
        Soak.Action action = () -> {
            requireService("before the task");
            task.run();
        };
        for (Instance member : cluster.voters) {
            Soak.Action inner = action;
            action = () -> member.locked(inner);
        }
        action.run();
    }

    /** Waits until each instance writes and reads. The write is a lease, because the checker knows every revision. */
    private void requireService(String occasion) {
        for (Instance member : cluster.voters) {
            Cluster.retry(
                    "a write on " + member.name + " " + occasion,
                    () -> cluster.etcdctl(List.of(member), "lease grant 2"),
                    done -> done.exitCode() == 0);
            cluster.revision(List.of(member));
        }
    }

    private long number(String query) {
        return Long.parseLong(superuser().sql(query));
    }

    private Database superuser() {
        return databases.direct().as("postgres");
    }
}
