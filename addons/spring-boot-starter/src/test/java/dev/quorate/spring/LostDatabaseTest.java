/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.log.postgres.TestPostgres;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.text.TextSettings;
import dev.quorate.server.embed.Snapshots;
import dev.quorate.server.offline.DatabaseRestore;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An instance without a port has the last copy. This module has the class path that the starter gives its users. */
@Tag("slow")
class LostDatabaseTest {
    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource({
        "ALTER ROLE the_user PASSWORD NULL, password authentication failed",
        "DROP SCHEMA quorate CASCADE, quorate"
    })
    void namesTheCauseAndSavesASnapshotThatRestores(String fault, String cause) throws Exception {
        TestPostgres.Database database = TestPostgres.shared().createDatabase();
        Path file = folder.resolve("store.db");
        long revision;
        try (Quorate store = Quorate.builder(database.url())
                        .timeLimit(Duration.ofMillis(200))
                        .open();
                Quorate patient = Quorate.builder(store.services())
                        .timeLimit(Duration.ofMinutes(1))
                        .open()) {
            revision = patient.put("greeting", "hello");
            database.as("postgres").sql(fault.replace("the_user", database.user()));
            database.as("postgres")
                    .sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '" + database.user()
                            + "'");
            Conditions.await(() -> store.services().health().problems().stream()
                    .anyMatch(one -> one.cause().contains(cause)));
            assertThatThrownBy(() -> store.get("greeting")).hasMessageContainingAll("its database", cause);
            assertThatThrownBy(() -> store.put("other", "")).hasMessageContainingAll("its database", cause);
            Snapshots.save(store, file);
            assertThatThrownBy(() -> Snapshots.save(store, file)).isInstanceOf(FileAlreadyExistsException.class);
            assertThat(folder).isDirectoryNotContaining(other -> !other.equals(file));
        }
        String url = TestPostgres.shared().createDatabase().url();
        MemberConfig config = TextSettings.of(Map.of("database-url", url)).applyTo(MemberConfig.DEFAULTS);
        new DatabaseRestore(config, false, 0, false).run(file, share -> {});
        try (Quorate restored =
                Quorate.builder(url).timeLimit(Duration.ofMinutes(1)).open()) {
            assertThat(restored.get("greeting").map(Entry::text)).contains("hello");
            assertThat(restored.put("greeting", "again")).isGreaterThan(revision);
        }
    }
}
