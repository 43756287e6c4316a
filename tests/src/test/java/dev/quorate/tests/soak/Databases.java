/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import dev.quorate.log.postgres.TestPostgres;
import dev.quorate.log.postgres.TestPostgres.Database;
import dev.quorate.tests.client.Relay;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A primary with a synchronous standby, each with its own PgBouncer if the scenario has one. Each instance connects
 * through a relay, which stands for its network and for the address that follows the primary. One thread at a time
 * changes the servers.
 */
final class Databases implements AutoCloseable {
    private final boolean pooler;
    private final Path work;
    private final Database database;
    private final List<Relay> relays = new ArrayList<>();
    private volatile TestPostgres primary;
    private volatile int port;
    private int failovers;
    private @Nullable TestPostgres standby;

    Databases(Scenario scenario, Path work) throws IOException {
        this.work = work;
        pooler = scenario.pooler;
        String setting = "autovacuum_naptime = 10s";
        primary = scenario.repack ? TestPostgres.withRepack(setting) : TestPostgres.newest(setting);
        writePasswordFile(TestPostgres.PASSWORD);
        database = primary.createDatabase();
        port = entranceOf(primary);
        for (int i = 0; i < scenario.members; i++) {
            relays.add(new Relay(() -> port));
        }
    }

    private int entranceOf(TestPostgres server) {
        return pooler ? server.pooled(database).port() : server.port();
    }

    Relay relay(Instance member) {
        return relays.get(member.number);
    }

    String url(Instance member) {
        return database.at(relay(member).port()).url().replace(":" + TestPostgres.PASSWORD, "");
    }

    Path passwordFile() {
        return work.resolve("password");
    }

    void writePasswordFile(String password) throws IOException {
        Files.move(
                Files.writeString(work.resolve("password.new"), password),
                passwordFile(),
                StandardCopyOption.ATOMIC_MOVE);
    }

    /** Returns the instances' database at the port to which the relays forward. */
    Database entrance() {
        return database.at(port);
    }

    /** Returns the instances' database on the primary, without a relay or a pooler. */
    Database direct() {
        return database.at(primary.port());
    }

    TestPostgres primary() {
        return primary;
    }

    TestPostgres standby() {
        return Objects.requireNonNull(standby);
    }

    int failovers() {
        return failovers;
    }

    void addStandby() {
        standby = primary.standby(true);
    }

    /** A restart shows rows that the standby may lack. The guarantees hold again once it has them. */
    void awaitStandby() {
        primary.admin().await("SELECT bool_or(state = 'streaming' AND sync_state = 'sync') FROM pg_stat_replication");
        standby().catchUpWith(primary);
    }

    void switchOver() {
        awaitStandby();
        primary.stop();
        promote();
        addStandby();
    }

    /** Replaces the stopped primary. The instances are led to the standby before its promotion. */
    void promote() {
        leadToStandby();
        replacePrimary();
        primary.promote();
    }

    /** Leads new connections to the standby, and leaves the open ones alone. */
    void leadToStandby() {
        port = entranceOf(standby());
    }

    void replacePrimary() {
        TestPostgres former = primary;
        primary = standby();
        standby = null;
        discard(former);
        failovers++;
    }

    private void discard(TestPostgres server) {
        try (server) {
            Files.writeString(work.resolve("postgres-" + failovers + ".log"), server.log());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        discard(primary);
        if (standby != null) {
            standby.close();
        }
        try {
            for (Relay relay : relays) {
                relay.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
