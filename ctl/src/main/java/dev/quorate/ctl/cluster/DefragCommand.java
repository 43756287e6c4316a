/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.cluster;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.DurationText;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.io.ByteText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.offline.OfflineCommands;
import dev.quorate.ctl.session.Endpoints;
import dev.quorate.ctl.session.Session;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** {@code defrag}: defragments the storage of each endpoint, or of a stopped member as in etcdctl 3.5. */
final class DefragCommand {
    private static final Flag RUNNING =
            Flag.bool("running-voters", "like --cluster, but skip learners and members that do not respond");
    private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private DefragCommand() {}

    static Command create() {
        return new Command("defrag", "Defragments the storage of each endpoint")
                .flags(
                        Endpoints.FLAG,
                        RUNNING,
                        Flag.string(
                                "data-dir",
                                "",
                                "defragment this data directory of a stopped member, instead of the endpoints"))
                .runs(DefragCommand::run);
    }

    private static void run(Arguments arguments, Console console) throws IOException {
        Bytes dataDir = arguments.bytes("data-dir");
        if (!dataDir.isEmpty()) {
            for (Flag online : List.of(Endpoints.FLAG, RUNNING)) {
                if (arguments.bool(online.name())) {
                    throw ExitException.badArguments(
                            "--" + online.name() + " and --data-dir cannot be set at the same time");
                }
            }
            OfflineCommands.defragmentation().run(List.of("--data-dir", ByteText.raw(dataDir)), console);
            return;
        }
        Session session = Session.of(arguments, console);
        boolean failed = false;
        List<String> endpoints = arguments.bool(RUNNING.name())
                ? runningVoters(session, console)
                : Endpoints.of(session, arguments, console);
        for (String endpoint : endpoints) {
            long start = console.timer().monotonicNanos();
            try (Client client = session.client(endpoint)) {
                client.within(session.commandDeadline()).maintenance(Maintenance::defragment);
                console.out()
                        .println("Finished defragmenting etcd member[" + endpoint + "]. took "
                                + DurationText.format(console.timer().monotonicNanos() - start))
                        .flush();
            } catch (EtcdException e) {
                failed = true;
                console.err()
                        .println("Failed to defragment etcd member[" + endpoint + "]. took "
                                + DurationText.format(console.timer().monotonicNanos() - start) + ". ("
                                + ErrorText.of(e)
                                + ")");
            }
        }
        if (failed) {
            throw new ExitException(ExitException.FAILED, "");
        }
    }

    /** A defragmentation waits its whole timeout for a member that is down, and a learner rejects it. */
    private static List<String> runningVoters(Session session, Console console) {
        List<String> endpoints = new ArrayList<>();
        for (Member member : Endpoints.startedMembers(session, probeDeadline(session, console), console)) {
            Optional<String> url = member.clientUrls().stream()
                    .filter(one -> !member.learner() && responds(one, session, console))
                    .findFirst();
            if (url.isPresent()) {
                endpoints.add(url.get());
            } else {
                console.err()
                        .println("warning: skipping the member " + Long.toHexString(member.id()) + " at "
                                + String.join(",", member.clientUrls())
                                + (member.learner() ? ", which is a learner" : ", which does not respond")
                                + " (docs/operators/maintenance.md)")
                        .flush();
            }
        }
        if (endpoints.isEmpty()) {
            throw new ExitException(
                    ExitException.FAILED,
                    "no voter responds at its advertised client URL; "
                            + "omit --running-voters, and list the voters in --endpoints");
        }
        return endpoints;
    }

    private static Deadline probeDeadline(Session session, Console console) {
        return Deadline.after(
                console.timer(), Math.max(PROBE_NANOS, session.settings().dialTimeoutNanos()));
    }

    /** Probes without a login, so a rejection for lack of permissions counts as a response. */
    private static boolean responds(String url, Session session, Console console) {
        try (Client client = session.client(session.settings().withEndpoint(url).withToken(""))) {
            client.within(probeDeadline(session, console)).maintenance(Maintenance::status);
            return true;
        } catch (EtcdException e) {
            return e.code() != StatusCode.DEADLINE_EXCEEDED && e.code() != StatusCode.UNAVAILABLE;
        }
    }
}
