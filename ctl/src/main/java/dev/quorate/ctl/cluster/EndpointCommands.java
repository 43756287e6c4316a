/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.cluster;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmResponse;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.platform.DurationText;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.print.EndpointReports;
import dev.quorate.ctl.print.EndpointReports.HashKv;
import dev.quorate.ctl.print.EndpointReports.Health;
import dev.quorate.ctl.print.EndpointReports.Status;
import dev.quorate.ctl.session.Endpoints;
import dev.quorate.ctl.session.Session;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** {@code endpoint}: health, status and hash of each endpoint. */
final class EndpointCommands {
    private static final int THREADS_MAX = 32;

    private EndpointCommands() {}

    static Command create() {
        return new Command("endpoint <subcommand>", "Prints health, status or hash of each endpoint")
                .inheritedFlags(Endpoints.FLAG)
                .add(
                        new Command("health", "Checks whether each endpoint can commit a proposal")
                                .runs(EndpointCommands::health),
                        new Command("status", "Prints the status of each endpoint")
                                .description("""
                                    Prints the status of each endpoint.

                                    The simple format has the columns endpoint, ID, version, storage version, size, size in use,
                                    percentage not in use, quota, whether the member is leader, whether it is a learner,
                                    Raft term, Raft index, applied index, errors, target and state of a downgrade.\
                                    """)
                                .runs(EndpointCommands::status),
                        new Command("hashkv", "Prints the hash of all keys and revisions of each endpoint")
                                .flags(Flag.number("rev", 0, "last revision to include; 0 for the current one"))
                                .runs(EndpointCommands::hashKv));
    }

    /** Checks all endpoints at the same time, so that one that does not answer delays no other. */
    private static void health(Arguments arguments, Console console) {
        Session session = Session.of(arguments, console);
        List<String> endpoints = Endpoints.of(session, arguments, console);
        List<Health> results = new ArrayList<>();
        ExecutorService threads = Executors.newFixedThreadPool(Math.clamp(endpoints.size(), 1, THREADS_MAX), task -> {
            Thread thread = new Thread(task, "health");
            thread.setDaemon(true);
            return thread;
        });
        try {
            List<Future<Health>> checks = new ArrayList<>();
            for (String endpoint : endpoints) {
                checks.add(threads.submit(() -> check(session, endpoint, console)));
            }
            for (Future<Health> check : checks) {
                results.add(check.get());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ExitException(ExitException.FAILED, "interrupted");
        } catch (ExecutionException e) {
            throw e.getCause() instanceof ExitException exit ? exit : new IllegalStateException(e);
        } finally {
            threads.shutdownNow();
        }
        session.display().show(EndpointReports.health(results));
        if (results.stream().anyMatch(each -> !each.error().isEmpty())) {
            throw new ExitException(ExitException.FAILED, "unhealthy cluster");
        }
    }

    /** An endpoint is healthy if it serves a linearizable read, which needs a majority, and no alarm is active. */
    private static Health check(Session session, String endpoint, Console console) {
        Client client;
        try {
            client = session.client(endpoint);
        } catch (ExitException e) {
            return new Health(endpoint, false, "", e.text());
        }
        long start = console.timer().monotonicNanos();
        Client limited = client.within(session.commandDeadline());
        String problem = "";
        try {
            limited.range(RangeRequest.of(Bytes.utf8("health")));
        } catch (EtcdException e) {
            // A refused permission has passed through consensus, too.
            problem = e.is(EtcdError.PERMISSION_DENIED) ? "" : ErrorText.of(e);
        }
        String took = DurationText.format(console.timer().monotonicNanos() - start);
        if (problem.isEmpty()) {
            problem = alarms(limited);
        }
        client.close();
        return new Health(endpoint, problem.isEmpty(), took, problem);
    }

    private static String alarms(Client client) {
        AlarmResponse response;
        try {
            response = AlarmCommands.active(client);
        } catch (EtcdException e) {
            return "Unable to fetch the alarm list";
        }
        StringBuilder names = new StringBuilder();
        for (AlarmMember each : response.alarms()) {
            boolean known = each.alarm() == AlarmType.NOSPACE || each.alarm() == AlarmType.CORRUPT;
            names.append(known ? each.alarm().name() : "UNKNOWN").append(' ');
        }
        return names.isEmpty() ? "" : "Active Alarm(s): " + names;
    }

    private static void status(Arguments arguments, Console console) {
        Session session = Session.of(arguments, console);
        List<Status> list = new ArrayList<>();
        @Nullable
        EtcdException failure = each(
                session,
                arguments,
                console,
                "status",
                (endpoint, client) -> list.add(new Status(endpoint, client.maintenance(Maintenance::status))));
        session.display().show(EndpointReports.status(list));
        if (failure != null) {
            throw new ExitException(ExitException.FAILED, "");
        }
    }

    private static void hashKv(Arguments arguments, Console console) {
        long revision = arguments.number("rev");
        Session session = Session.of(arguments, console);
        List<HashKv> list = new ArrayList<>();
        @Nullable
        EtcdException failure = each(
                session,
                arguments,
                console,
                "hash",
                (endpoint, client) ->
                        list.add(new HashKv(endpoint, client.maintenance(member -> member.hashKv(revision)))));
        session.display().show(EndpointReports.hashKv(list));
        if (failure != null) {
            throw failure;
        }
    }

    /** Calls each endpoint, one after the other. Returns the last failure, if there is one. */
    private static @Nullable EtcdException each(
            Session session, Arguments arguments, Console console, String what, BiConsumer<String, Client> call) {
        EtcdException failure = null;
        for (String endpoint : Endpoints.of(session, arguments, console)) {
            try (Client client = session.client(endpoint)) {
                call.accept(endpoint, client.within(session.commandDeadline()));
            } catch (EtcdException e) {
                failure = e;
                console.err()
                        .println("Failed to get the " + what + " of endpoint " + endpoint + " (" + ErrorText.of(e)
                                + ")");
            }
        }
        return failure;
    }
}
