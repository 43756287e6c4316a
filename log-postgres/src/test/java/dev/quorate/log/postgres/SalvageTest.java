/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import static dev.quorate.log.postgres.Clients.DATA;
import static dev.quorate.raft.spi.contract.SharedLogContract.await;
import static dev.quorate.raft.spi.contract.SharedLogContract.failure;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.log.postgres.TestPostgres.Database;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Pruned;
import dev.quorate.raft.spi.SharedLog.StoredSnapshot;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tables with a page that fails its checksum. */
@Tag("slow")
class SalvageTest {
    private static final String TOAST = "(SELECT reltoastrelid FROM pg_class WHERE oid = 'quorate.part'::regclass)";

    @AutoClose
    private static final TestPostgres SERVER = TestPostgres.newest();

    private final Database database = SERVER.createDatabase();
    private final List<Position> rows = new ArrayList<>(List.of(Position.ORIGIN));

    @AutoClose
    private final Clients clients = new Clients();

    /** Stores 41 rows and a snapshot at each tenth, and damages the first page of a relation. */
    private SharedLog damage(String relation) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(fillAndStop(relation), "rw")) {
            file.seek(7000);
            file.writeLong(-1);
        }
        SERVER.start();
        return clients.open(database);
    }

    /** Returns the relation's file. */
    private String fillAndStop(String relation) {
        database.createStore(2);
        SharedLog log = clients.open(database);
        String identity = Clients.identity(log);
        for (int row = 1; row <= 41; row++) {
            rows.add(await(log.append(identity, rows.get(row - 1), Bytes.wrap(new byte[1000]), false))
                    .rows()
                    .get(0)
                    .position());
            if (row % 10 == 0) {
                await(log.putPart(identity, row, 0, Bytes.wrap(new byte[30_000])));
                await(log.publish(identity, new StoredSnapshot(row, rows.get(row), 1, DATA)));
            }
        }
        String path = SERVER.admin().sql("SHOW data_directory") + "/"
                + database.sql("SELECT pg_relation_filepath(" + relation + ")");
        log.close();
        SERVER.stop();
        return path;
    }

    private void pruneAllButTheDamage(SharedLog log, long keptRow) {
        String identity = Clients.identity(log);
        assertThat(await(log.prune(identity, keptRow))).isEqualTo(Pruned.SOME);
        assertThat(failure(Kind.UNUSABLE, log.prune(identity, keptRow))).contains("invalid page", "disk");
        assertThat(await(log.catalog()).snapshots())
                .extracting(StoredSnapshot::id)
                .containsExactly(40L, 30L);
        assertThat(await(log.reread(rows.get(30))).rows()).hasSize(11);
    }

    @Test
    void prunesAroundAnUnreadablePart() throws IOException {
        SharedLog log = damage(TOAST);
        assertThat(failure(Kind.UNUSABLE, log.part(10, 0))).contains("invalid page");
        pruneAllButTheDamage(log, 25);
        assertThat(database.sql("SELECT min(n) FROM quorate.log")).isEqualTo("25");
        pruneAllButTheDamage(log, 41);
        assertThat(database.sql("SELECT array_agg(id ORDER BY id) FROM quorate.part"))
                .isEqualTo("{10,30,40}");
    }

    @Test
    void truncatesTheLogIfPartsCannotBeListed() throws IOException {
        database.createStore(2);
        database.sql("INSERT INTO quorate.part SELECT 1, generate_series(1, 300), ''"); // they fill the first page
        pruneAllButTheDamage(damage("'quorate.part'"), 41);
        assertThat(database.sql("SELECT min(n) FROM quorate.log")).isEqualTo("30");
    }

    @Test
    void takesAMissingFileForCorruption() throws IOException {
        Files.delete(Path.of(fillAndStop(TOAST)));
        SERVER.start();
        SharedLog log = clients.open(database);
        assertThat(failure(Kind.UNUSABLE, log.part(10, 0))).contains("could not open file", "disk");
        assertThat(await(log.prune(Clients.identity(log), 41))).isEqualTo(Pruned.SOME);
    }

    @Test
    void listsAndPrunesSnapshotsDespiteUnreadableRows() throws IOException {
        SharedLog log = damage("'quorate.log'");
        assertThat(failure(Kind.UNUSABLE, log.reread(Position.ORIGIN))).contains("invalid page");
        assertThat(await(log.catalog()).hasOrigin()).isFalse();
        pruneAllButTheDamage(log, 41);
        assertThat(database.sql("SELECT array_agg(id ORDER BY id) FROM quorate.part"))
                .isEqualTo("{30,40}");
    }
}
