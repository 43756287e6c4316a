/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.raft.spi.contract.FreePort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * A real PostgreSQL server in a temporary folder, on a free loopback port. It ends with this JVM at the latest. The
 * calling test is skipped if the programs are missing, and needs the tag "slow".
 */
public final class TestPostgres implements AutoCloseable {
    /** The password of each role. */
    public static final String PASSWORD = "s3cret-of-the-test";

    private static final String FOLDER_PREFIX = "quorate-postgres";
    private static final boolean ROOT = "root".equals(System.getProperty("user.name"));
    private static final AtomicInteger NAMES = new AtomicInteger();
    private static final String CLEANUP = """
            trap '' HUP INT TERM
            read -r _
            for file in "$2"/pooler-*.pid; do kill -KILL "$(cat "$file")"; done
            "$1/pg_ctl" stop -m immediate -D "$2/data"
            rm -rf "$2"
            """;

    private static @Nullable TestPostgres shared;

    private final Path programs;
    private final Path folder;
    private final Process cleanup;
    private int port = FreePort.next();

    /** A database, as one role reaches it. */
    public record Database(int port, String name, String user) {
        /** Returns a JDBC URL with the user and the password. */
        public String jdbcUrl() {
            return "jdbc:postgresql://127.0.0.1:" + port + "/" + name + "?user=" + user + "&password=" + PASSWORD;
        }

        /** Returns a URL of libpq with the user and the password. */
        public String url() {
            return "postgres://" + user + ":" + PASSWORD + "@127.0.0.1:" + port + "/" + name;
        }

        /** Returns this database on a standby, or behind a pooler or a proxy. */
        public Database at(int otherPort) {
            return new Database(otherPort, name, user);
        }

        /** Returns this database for another role. The superuser is "postgres". */
        public Database as(String role) {
            return new Database(port, name, role);
        }

        public Connection connect() throws SQLException {
            return DriverManager.getConnection(jdbcUrl() + "&socketTimeout=60");
        }

        /** Runs statements on a new connection. Returns the first value of the first one, or the empty string. */
        public String sql(String statements) {
            try (Connection connection = connect();
                    Statement statement = connection.createStatement()) {
                if (!statement.execute(statements)) {
                    return "";
                }
                try (ResultSet result = statement.getResultSet()) {
                    return result.next() ? String.valueOf(result.getString(1)) : "";
                }
            } catch (SQLException e) {
                throw new IllegalStateException(statements + ": " + e.getMessage(), e);
            }
        }

        /** Creates an empty store from the shipped files. */
        public void createStore(int format) {
            sql(Schema.script("schema.sql"));
            if (format == 2) {
                upgradeStore();
            }
        }

        public void upgradeStore() {
            sql(Schema.script("upgrade-2.sql"));
        }

        /** Waits until a query returns true, also through failures. */
        public void await(String query) {
            String last = "";
            for (long begin = System.nanoTime(); System.nanoTime() - begin < TimeUnit.MINUTES.toNanos(1); ) {
                try {
                    last = sql(query);
                } catch (IllegalStateException e) {
                    last = e.toString();
                }
                if (last.equals("t")) {
                    return;
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(30));
            }
            throw new AssertionError(query + " still returns " + last);
        }
    }

    private TestPostgres(Path programs) {
        this.programs = programs;
        try {
            folder = Files.createTempDirectory(FOLDER_PREFIX);
            if (ROOT) {
                Files.setOwner(
                        folder,
                        folder.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody"));
            }
            cleanup = command("sh", "-c", CLEANUP, "sh", programs.toString(), folder.toString())
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the server that the tests of this JVM share. They neither stop nor close it. */
    public static synchronized TestPostgres shared() {
        if (shared == null) {
            shared = newest();
        }
        return shared;
    }

    /** Starts a server of the newest version. Settings are lines of postgresql.conf. */
    public static TestPostgres newest(String... settings) {
        return create("QUORATE_TEST_POSTGRES", settings);
    }

    /** Starts a server of the oldest supported version. */
    public static TestPostgres oldest(String... settings) {
        return create("QUORATE_TEST_POSTGRES_OLDEST", settings);
    }

    /** Starts a server that has pg_repack, from {@code dev/install-postgres --repack}. CI has none. */
    public static TestPostgres withRepack(String... settings) {
        return create("QUORATE_TEST_POSTGRES_REPACK", settings);
    }

    private static Path folderOf(String variable) {
        String value = System.getenv().getOrDefault(variable, "");
        Assumptions.assumeFalse(value.isEmpty(), variable + " is not set; run: eval \"$(dev/install-postgres)\"");
        return Path.of(value);
    }

    private static TestPostgres create(String variable, String... settings) {
        TestPostgres server = new TestPostgres(folderOf(variable));
        server.append("password", PASSWORD);
        server.run(
                "initdb", "--no-sync", "--no-locale", "-EUTF8", "-Upostgres", "-Ascram-sha-256", "--pwfile=password");
        server.append("data/postgresql.conf", """
                listen_addresses = '127.0.0.1'
                unix_socket_directories = ''
                shared_buffers = 32MB
                dynamic_shared_memory_type = mmap
                wal_keep_size = 128MB
                wal_retrieve_retry_interval = 100ms
                """ + String.join("\n", settings));
        server.start();
        return server;
    }

    public int port() {
        return port;
    }

    /** Returns the database "postgres" for the superuser. */
    public Database admin() {
        return new Database(port, "postgres", "postgres");
    }

    /** Creates a role that can only log in, and returns its name. */
    public String createRole() {
        String name = "app" + NAMES.incrementAndGet();
        admin().sql("CREATE ROLE " + name + " LOGIN PASSWORD '" + PASSWORD + "'");
        return name;
    }

    /** Creates an empty database, and an ordinary role that owns it. */
    public Database createDatabase() {
        String name = createRole();
        admin().sql("CREATE DATABASE " + name + " OWNER " + name);
        return new Database(port, name, name);
    }

    /** Starts the server again. */
    public void start() {
        run("pg_ctl", "start", "--log=server.log", "-o", "-p " + port);
    }

    /** Starts the server again on another port, such as that of a failed primary. */
    public void startAt(int otherPort) {
        port = otherPort;
        start();
    }

    public void stop() {
        run("pg_ctl", "stop", "--mode=fast");
    }

    /** Restarts the server about 30 million transactions before a wraparound, unless it can vacuum meanwhile. */
    void skipTransactions() {
        int segment = 2019; // of 2^20 transactions each
        stop();
        run("pg_resetwal", "-x", String.valueOf(segment << 20), "data");
        run("/bin/sh", "-c", "truncate -s256K data/pg_xact/$(printf %04X " + segment + ")");
        start();
    }

    /** Ends the server at once, so that it loses the WAL in its buffers. */
    public void crash() {
        run("pg_ctl", "stop", "--mode=immediate");
    }

    /** Freezes all processes of the server for a time. They continue even if this JVM ends meanwhile. */
    public void pause(Duration time) throws IOException {
        String postmaster =
                Files.readAllLines(folder.resolve("data/postmaster.pid")).get(0);
        StringBuilder all = new StringBuilder(postmaster);
        ProcessHandle.of(Long.parseLong(postmaster))
                .orElseThrow()
                .children()
                .forEach(child -> all.append(' ').append(child.pid()));
        String script =
                "trap '' HUP INT TERM; kill -STOP $1; sleep $2; kill -CONT $1; true"; // a backend may have ended
        run("/bin/sh", "-c", script, folder.toString(), all.toString(), String.valueOf(time.toMillis() / 1000.0));
    }

    /** Returns whether a process looks after a server, which would outlive this JVM if that process were killed. */
    public static boolean owns(ProcessHandle process) {
        return process.info().commandLine().orElse("").contains(FOLDER_PREFIX);
    }

    /** Starts a standby, and waits until it streams. The caller closes it. */
    public TestPostgres standby(boolean synchronous) {
        TestPostgres standby = new TestPostgres(programs);
        String name = "standby" + standby.port;
        standby.run(
                "pg_basebackup",
                "-Ddata",
                "-R",
                "--no-sync",
                "--checkpoint=fast",
                "-d",
                admin().url() + "?application_name=" + name);
        standby.append("data/postgresql.auto.conf", "synchronous_standby_names = ''");
        standby.start();
        if (synchronous) {
            set("synchronous_standby_names", name);
        }
        admin().await("SELECT state = 'streaming' AND (sync_state = 'sync') = " + synchronous
                + " FROM pg_stat_replication WHERE application_name = '" + name + "'");
        return standby;
    }

    /** Waits until this standby has replayed all that a primary has flushed. */
    public void catchUpWith(TestPostgres primary) {
        admin().await("SELECT pg_last_wal_replay_lsn() >= '" + primary.admin().sql("SELECT pg_current_wal_flush_lsn()")
                + "'");
    }

    public void promote() {
        run("pg_ctl", "promote");
    }

    /** Changes a setting of the running server. The value is spelled as SHOW prints it. */
    public void set(String setting, String value) {
        admin().sql("ALTER SYSTEM SET " + setting + " = '" + value + "'");
        admin().sql("SELECT pg_reload_conf()");
        admin().await("SELECT current_setting('" + setting + "') = '" + value + "'");
    }

    /** Runs pg_dump. The file is deleted with this server. */
    public Path dump(Database database) {
        Path file = folder.resolve("dump" + NAMES.incrementAndGet());
        run("pg_dump", "--format=custom", "--no-sync", "--file=" + file, database.url());
        return file;
    }

    /** Runs pg_restore, with options such as {@code --clean} or {@code --section=data}. */
    public void restore(Path dump, Database target, String... options) {
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.addAll(List.of("--no-owner", "--exit-on-error", "-d", target.url(), dump.toString()));
        run("pg_restore", arguments.toArray(String[]::new));
    }

    /** Runs pg_repack on the tables of a schema. */
    public void repack(Database database, String schema) {
        run(
                "/usr/bin/env",
                "PGPASSWORD=" + PASSWORD,
                programs.resolve("pg_repack").toString(),
                "--host=127.0.0.1",
                "--port=" + database.port(),
                "--username=" + database.user(),
                "--schema=" + schema,
                database.name());
    }

    /** Changes the password of a database's role, also in the PgBouncer that it is behind. */
    public void changePassword(Database database, String password) throws IOException {
        admin().sql("ALTER ROLE " + database.user() + " PASSWORD '" + password + "'");
        if (database.port() != port) {
            String name = "pooler-" + database.port();
            Files.writeString(folder.resolve(name + ".users"), "\"" + database.user() + "\" \"" + password + "\"\n");
            run("/bin/sh", "-c", "kill -HUP $(cat " + name + ".pid)");
        }
    }

    /** Runs a script with psql. */
    public void psql(Database database, String script) {
        String file = "script" + NAMES.incrementAndGet();
        append(file, script);
        run("psql", "-X", "-vON_ERROR_STOP=1", "-f", file, database.url());
    }

    /** Starts PgBouncer in transaction mode, and returns the database behind it. It ends with this server. */
    public Database pooled(Database database) {
        Path program = folderOf("QUORATE_TEST_PGBOUNCER").resolve("pgbouncer");
        Database pooled = database.at(FreePort.next());
        String name = "pooler-" + pooled.port();
        append(name + ".users", "\"" + database.user() + "\" \"" + PASSWORD + "\"");
        append(name + ".ini", """
                [databases]
                * = host=127.0.0.1 port=%1$s
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = %2$s
                unix_socket_dir =
                pool_mode = transaction
                server_round_robin = 1
                server_login_retry = 1
                auth_type = scram-sha-256
                auth_file = %3$s.users
                pidfile = %3$s.pid
                logfile = %3$s.log
                """.replace("%1$s", "" + port)
                .replace("%2$s", "" + pooled.port())
                .replace("%3$s", folder.resolve(name).toString()));
        run(program.toString(), "--daemon", name + ".ini");
        pooled.await("SELECT true");
        return pooled;
    }

    /** Waits briefly for notifications on a connection that listens, and returns their payloads. */
    public static List<String> notifications(Connection connection) throws SQLException {
        return new Session(connection).awaitNotifications(100);
    }

    /** Returns the server's log. */
    public String log() {
        try {
            Path file = folder.resolve("server.log");
            return Files.exists(file) ? Files.readString(file) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void append(String file, String line) {
        try {
            Path path = Files.writeString(
                    folder.resolve(file), line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            Files.setOwner(path, Files.getOwner(folder));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** PostgreSQL and PgBouncer refuse to run as root. */
    private ProcessBuilder command(String program, String... arguments) {
        List<String> words = new ArrayList<>(
                ROOT ? List.of("setpriv", "--reuid=nobody", "--regid=65534", "--clear-groups") : List.of());
        words.add(program);
        words.addAll(List.of(arguments));
        ProcessBuilder builder =
                new ProcessBuilder(words).directory(folder.toFile()).redirectErrorStream(true);
        builder.environment().keySet().retainAll(List.of("PATH"));
        builder.environment().put("PGDATA", folder.resolve("data").toString());
        builder.environment().put("LC_ALL", "C");
        return builder;
    }

    private void run(String program, String... arguments) {
        try {
            Path output = folder.resolve("output" + NAMES.incrementAndGet());
            Process process = command(programs.resolve(program).toString(), arguments)
                    .redirectOutput(output.toFile())
                    .start();
            if (!succeeds(process)) {
                throw new AssertionError(program + " has failed: " + Files.readString(output) + log());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean succeeds(Process process) throws IOException {
        process.getOutputStream().close();
        try {
            return process.waitFor(2, TimeUnit.MINUTES) && process.exitValue() == 0;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            process.destroy();
        }
    }

    @Override
    public void close() {
        try {
            if (!succeeds(cleanup)) {
                throw new AssertionError("cannot delete " + folder);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
