/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.log.postgres.PostgresDatabase;
import dev.quorate.log.postgres.TestPostgres;
import dev.quorate.log.postgres.TestPostgres.Database;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens the PostgreSQL tables of earlier versions ({@code datadirs/README.md}). The expected values are theirs. */
class OldTablesIT {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replaysEveryTypeOfItemAndCommand(boolean owner) throws IOException {
        Database database = load("tables-2c91089e.sql.gz");
        assertThat(database.sql("SELECT count(*) FROM quorate.snapshot")).isEqualTo("0");
        if (!owner) {
            String role = TestPostgres.shared().createRole();
            database.sql(
                    "GRANT USAGE ON SCHEMA quorate TO #; GRANT SELECT, INSERT, DELETE ON ALL TABLES IN SCHEMA quorate TO #"
                            .replace("#", role));
            var builder = EmbeddedMember.inMemory()
                    .database(PostgresDatabase.of(database.as(role).url()));
            assertThatThrownBy(() -> builder.start(Duration.ofMinutes(1)))
                    .hasMessageContainingAll("has format 1", "upgrade-2.sql");
            database.upgradeStore();
            database = database.as(role);
        }
        try (EmbeddedMember member = EmbeddedMember.inMemory()
                .database(PostgresDatabase.of(database.url()))
                .start()) {
            assertThat(member.client().list("").map(entry -> entry.key() + " " + entry.revision()))
                    .as("the keys after two raises and an expiry")
                    .containsExactly(
                            "aged 22104166646653",
                            "claimed 22104166646657",
                            "joined 22104166646658",
                            "last 22104168790068",
                            "renewed 22104166646654",
                            "restarted 22104168790067");
            long renewed = member.leases().timeToLive(2, false).join().ttlSeconds();
            assertThat(member.leases().timeToLive(1, false).join().ttlSeconds())
                    .as("a lease that has aged, mostly under the instance that claimed the chores")
                    .isBetween(8000L, renewed - 8);
            assertThat(member.cluster().memberList(true).join().members())
                    .map(Member::name)
                    .doesNotContain("i3");
            assertThat(member.client().put("next", "")).isGreaterThan(22104168790068L);
        }
    }

    @Test
    void replaysJumpsAndARaiseAfterASnapshotOfFormat2() throws IOException {
        Database database = load("tables-format-2.sql.gz");
        database.sql("DELETE FROM quorate.log WHERE n < (SELECT n FROM quorate.snapshot)"); // so the snapshot is needed
        try (EmbeddedMember member = EmbeddedMember.inMemory()
                .database(PostgresDatabase.of(database.url()))
                .start()) {
            assertThat(member.client().list("").map(entry -> entry.key() + " " + entry.revision()))
                    .containsExactly(
                            "filler 22104343075384",
                            "jumped 22104343759680",
                            "leased 22104342952502",
                            "raised 22104343718230",
                            "stalled 22104343075385");
            assertThat(member.leases().timeToLive(1, false).join().ttlSeconds()).isBetween(8000L, 8998L);
            var read = RangeRequest.builder(KeyRange.single(Bytes.utf8("raised")));
            assertThat(member.kv()
                            .range(read.revision(22104343718230L).build())
                            .join()
                            .kvs())
                    .hasSize(1);
            for (long discardedOrSkipped : List.of(22104343075385L, 22104343718231L)) {
                assertThatThrownBy(member.kv()
                                .range(read.revision(discardedOrSkipped).build())::join)
                        .hasMessageContaining(EtcdError.COMPACTED.text());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM quorate.snapshot; DELETE FROM quorate.part",
                "DELETE FROM quorate.log WHERE n < (SELECT n FROM quorate.snapshot)"
            })
    void replaysEveryTypeOfItemOfFormat2(String leaveOnlyRowsOrSnapshot) throws IOException {
        Database database = load("tables-de8af5d0.sql.gz");
        assertThat(database.sql("SELECT format FROM quorate.store")).isEqualTo("2");
        database.sql(leaveOnlyRowsOrSnapshot);
        try (EmbeddedMember member = EmbeddedMember.inMemory()
                .database(PostgresDatabase.of(database.url()))
                .start()) {
            assertThat(member.client().list("").map(entry -> entry.key() + " " + entry.revision()))
                    .as("the keys after an expiry, a raise and a jump")
                    .containsExactly(
                            "aged 22110764690799",
                            "claimed 22110765528948",
                            "filler 22110764690801",
                            "joined 22110765528949",
                            "jumped 22110769354068",
                            "last 22110769354069",
                            "raised 22110765528947",
                            "renewed 22110764690800",
                            "watched 22110764690804");
            HashKvResponse hash = member.maintenance().hashKv(22110769354069L).join();
            assertThat(Integer.toUnsignedLong(hash.hash())).isEqualTo(2905545658L);
            assertThat(hash.compactRevision()).isEqualTo(22110765528946L);
            LeaseTimeToLiveResponse renewed =
                    member.leases().timeToLive(2, true).join();
            assertThat(renewed.keys()).containsExactly(Bytes.utf8("renewed"));
            assertThat(member.leases().timeToLive(1, false).join().ttlSeconds())
                    .as("a lease that has aged, mostly under the instance that claimed the chores")
                    .isBetween(8000L, renewed.ttlSeconds() - 35);
            assertThat(member.cluster().memberList(true).join().members())
                    .map(Member::name)
                    .doesNotContain("i1", "i3");
            assertThat(member.client().put("next", "")).isGreaterThan(22110769354069L);
        }
    }

    private static Database load(String file) throws IOException {
        Database database = TestPostgres.shared().createDatabase();
        try (InputStream dump = new GZIPInputStream(
                Objects.requireNonNull(OldTablesIT.class.getResourceAsStream("/dev/quorate/tests/datadirs/" + file)))) {
            TestPostgres.shared().psql(database, new String(dump.readAllBytes(), StandardCharsets.UTF_8));
        }
        return database;
    }
}
