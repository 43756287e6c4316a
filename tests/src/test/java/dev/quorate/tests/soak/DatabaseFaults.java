/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.log.postgres.TestPostgres;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** What happens to the database, one fault after the other. Four rounds have each kind of fault and task. */
final class DatabaseFaults {
    /** The time whose writes may be lost. It ends with the {@link #ROLLBACK}, in which the database goes back. */
    static final String LOSS = "loss";

    static final String ROUND = "end of a round";

    private static final String ROLLBACK = "rollback";

    private record Fault(String name, Soak.Action action) {}

    private final Fault pause = new Fault("database pause", this::pause);
    private final Fault synchronous = new Fault("synchronous failover", this::failOverSynchronously);
    private final Fault lossy = new Fault("lossy failover", () -> failOverWithLoss(this::failOver));
    private final Fault disaster = new Fault("disaster", () -> failOverWithLoss(this::failOverWithoutWitness));
    private final Fault repack;
    private final List<Fault> tasks;
    private final List<Fault> dueOutages = new ArrayList<>();
    private final List<Fault> dueFailovers = new ArrayList<>();

    private final Cluster cluster;
    private final Databases databases;
    private final History history;
    private final JavaClients clients;
    private final SplittableRandom random;
    private @Nullable Connection foreign; // ends with its server at the latest
    private double foreignFrom;
    private int rounds;
    private boolean taskIsDue;
    private boolean unsettled; // an instance may still have to witness a loss

    DatabaseFaults(Cluster cluster, History history, JavaClients clients) {
        this.cluster = cluster;
        this.history = history;
        this.clients = clients;
        databases = cluster.databases().orElseThrow();
        random = cluster.scenario.random("database");
        Administrator administrator =
                new Administrator(cluster, databases, history, cluster.scenario.random("administrator"));
        repack = new Fault("pg_repack", administrator::repack);
        tasks = List.of(
                new Fault("password rotation", administrator::rotatePassword),
                new Fault("corrupt page", administrator::corruptPage),
                new Fault("moved address", administrator::moveAddress),
                new Fault("altered part", administrator::alterPart));
        history.note("database", 0);
        if (cluster.scenario.autoCompaction) {
            history.note("retention", 0);
        }
    }

    /** Runs either a round's faults or its administrative task, so that each can coincide with a storm's start. */
    void step() throws IOException, InterruptedException {
        try {
            if (taskIsDue) { // consecutive seeds begin with different tasks
                strike(List.of(tasks.get(Math.floorMod(cluster.scenario.seed + rounds, tasks.size()))));
            } else {
                beginRound();
            }
        } catch (SQLException e) {
            throw new IOException(e);
        }
        taskIsDue = cluster.scenario.administered && !taskIsDue;
        if (!taskIsDue) {
            rounds++;
            history.mark(ROUND, history.seconds());
        }
    }

    private void beginRound() throws IOException, InterruptedException, SQLException {
        strike(draw());
        if (unsettled) {
            cluster.voters.forEach(member -> cluster.revision(List.of(member)));
            history.note("settled", cluster.revision(cluster.voters));
            unsettled = false;
        }
        if (cluster.scenario.repack && foreign == null) { // pg_repack waits for the end of all older transactions
            strike(List.of(repack));
        }
        if (rounds % 2 == 0) {
            toggleForeignTransaction();
        }
    }

    private void strike(List<Fault> faults) throws IOException, InterruptedException, SQLException {
        for (Fault fault : faults) {
            cluster.revision(cluster.voters); // so that the fault meets a store at work
            double from = history.seconds();
            history.say(fault.name());
            fault.action().run();
            history.say("end of the " + fault.name());
            history.mark(fault.name(), from);
            if (foreign != null && !foreign.isValid(0)) {
                toggleForeignTransaction();
            }
        }
    }

    private List<Fault> draw() {
        if (dueOutages.isEmpty()) {
            dueOutages.addAll(List.of(
                    pause,
                    new Fault("database crash", this::crash),
                    new Fault("backend kill", this::killBackend),
                    new Fault("restore", this::restore)));
            dueFailovers.addAll(List.of(new Fault("switchover", databases::switchOver), synchronous, lossy, disaster));
        }
        return switch (cluster.scenario.databaseFaults) {
            case "all" ->
                List.of(
                        dueOutages.remove(random.nextInt(dueOutages.size())),
                        dueFailovers.remove(random.nextInt(dueFailovers.size())));
            case "failovers" -> List.of(synchronous, lossy);
            case "tasks" -> List.of();
            case "disaster" -> List.of(disaster);
            default -> List.of(pause); // in an ageing run, a restart would hide leaked connections, and a restore bloat
        };
    }

    /** Another program's transaction prevents vacuum. It stays open between rounds, so also in calm periods. */
    private void toggleForeignTransaction() throws SQLException {
        if (foreign != null) {
            foreign.close();
            foreign = null;
            history.say("end of the long transaction");
            history.mark("long transaction", foreignFrom);
            return;
        }
        history.say("long transaction");
        foreignFrom = history.seconds();
        foreign = databases.direct().as("postgres").connect();
        try (Statement statement = foreign.createStatement()) {
            statement.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_current_xact_id()");
        }
    }

    private void pause() throws IOException {
        databases.primary().pause(upTo(random.nextInt(4) == 0 ? 15_000 : 4000));
    }

    private void crash() {
        databases.primary().crash();
        Conditions.pause(upTo(3000));
        databases.primary().start();
    }

    /** The server recovers as after a crash, but keeps its start time, and with it the identity. */
    private void killBackend() {
        TestPostgres.Database admin = databases.primary().admin();
        String writer = " FROM pg_stat_activity WHERE backend_type = 'walwriter'";
        long pid = Long.parseLong(admin.sql("SELECT pid" + writer));
        ProcessHandle.of(pid).orElseThrow().destroyForcibly();
        admin.await("SELECT pid <> " + pid + writer);
    }

    /** The standby fails first, so the primary has rows that it must not acknowledge. */
    private void failOverSynchronously() {
        databases.awaitStandby();
        databases.standby().crash();
        Conditions.pause(upTo(2000));
        failOver();
        databases.addStandby();
    }

    private void failOver() {
        databases.primary().crash();
        databases.standby().start();
        databases.promote();
    }

    /** All instances fail with the primary, so none of them can notice the loss. */
    private void failOverWithoutWitness() throws IOException, InterruptedException {
        for (Instance member : cluster.voters) {
            member.locked(member::kill);
        }
        failOver();
        for (Instance member : cluster.voters) {
            member.locked(member::start);
        }
    }

    private void failOverWithLoss(Soak.Action failover) throws IOException, InterruptedException {
        databases.awaitStandby();
        double from = history.seconds();
        databases.standby().crash();
        databases.primary().set("synchronous_standby_names", "");
        lose(from, failover);
        databases.addStandby();
    }

    /** Restores a dump under the running instances. */
    private void restore() throws IOException, InterruptedException {
        double from = history.seconds();
        Path dump = databases.primary().dump(databases.direct());
        lose(from, () -> Cluster.retry("a restore without a deadlock", () -> tryRestore(dump), done -> done));
    }

    private boolean tryRestore(Path dump) {
        try {
            databases.primary().restore(dump, databases.direct(), "--clean", "--single-transaction");
            return true;
        } catch (AssertionError e) {
            if (!e.toString().contains("could not execute query: ERROR:  deadlock detected")) {
                throw e;
            }
            history.say("the restore has met a deadlock, and is repeated");
            return false;
        }
    }

    private void lose(double from, Soak.Action rollback) throws IOException, InterruptedException {
        unsettled = true;
        clients.writeDoomedKey();
        Conditions.pause(upTo(2000).plusSeconds(1));
        double rollbackFrom = history.seconds();
        try {
            rollback.run();
        } finally { // the checker needs these also if another thread has ended the run
            history.mark(ROLLBACK, rollbackFrom);
            history.mark(LOSS, from);
        }
    }

    private Duration upTo(int millis) {
        return Duration.ofMillis(random.nextInt(millis / 10, millis));
    }
}
