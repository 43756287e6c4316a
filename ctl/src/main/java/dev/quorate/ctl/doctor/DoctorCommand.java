/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.ctl.doctor.Findings.Finding;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.print.Display;
import dev.quorate.ctl.print.Json;
import dev.quorate.ctl.session.GlobalFlags;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Quoted;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apiguardian.api.API;

/** {@code doctor}: the problems of a cluster, each with its remedy. */
@API(status = API.Status.INTERNAL)
public final class DoctorCommand {
    private DoctorCommand() {}

    public static Command create() {
        return new Command("doctor", "Checks the cluster, and prints each problem with its remedy")
                .description("""
                    Says whether the quorum or the database works, and prints each problem with its remedy. It changes
                    no data, and suggests removing a member only if it has seen a quorum work without that member. One
                    endpoint is enough to find all members. The output formats are simple and json.

                    The exit code is 1 if there is a problem, if no member is reached, or if no read completes in time.
                    Checks that are listed as "not checked" do not affect it. Neither do "recent" problems, which have
                    ended within the last hour. If some hashes could not be compared, the last line says so.

                    - A member that only its peers can reach may be listed as "not checked". To have it reported as a
                      problem, name it in --endpoints.
                    - The "hashes" check makes every voter read all its keys, so raise --command-timeout, which applies
                      to the whole command, for a large store. To skip that check, use a user without the role root.
                    - A login with --user needs a quorum, or a working database. If the login fails, only the problems
                      and metrics of the given endpoints are checked.
                    - A member's problems and metrics cannot be read if --listen-client-http-urls has moved HTTP to
                      another port. Through the gRPC proxy, only one member's metrics are checked, and the exit code is
                      1.
                    - On PostgreSQL, it also prints the size of the tables, and whether a standby is synchronous.
                      Instances without a reachable client URL are "not checked", and equal names appear as NAME/ID.
                    - For etcd 3.5 and later, the problems are derived from the status and the metrics, so a disk that
                      was slow at any time since startup may be reported. Peer certificates are not checked.\
                    """)
                .runs(DoctorCommand::run);
    }

    private static void run(Arguments arguments, Console console) throws IOException {
        if (arguments.count() > 0) {
            throw ExitException.badArguments("doctor takes no arguments; name the members with --endpoints");
        }
        Session session = Session.of(arguments, console, /* forMetricsPorts= */ true);
        boolean json = session.display().format() == Display.Format.JSON;
        if (!json && session.display().format() != Display.Format.SIMPLE) {
            throw new ExitException(ExitException.BAD_FEATURE, "doctor has only the output formats simple and json");
        }
        Findings findings = new Examination(session, console).run();
        UnaryOperator<String> command = remedy -> GlobalFlags.inCommands(remedy, arguments, console);
        if (json) {
            Json out = new Json(console.out()).open("{");
            json(out.name("problems"), "problem", findings.problems, command);
            json(out.name("unchecked"), "reason", findings.unchecked, command);
            json(out.name("recent"), "problem", findings.recent, command);
            out.text("quorum", findings.quorum.name().toLowerCase(Locale.ROOT));
            if (findings.database) {
                out.text("database", findings.summary);
            }
            out.close("}").endLine();
        } else {
            console.out().println(findings.summary);
            lines(console.out(), "problem", findings.problems, command);
            lines(console.out(), "recent", findings.recent, command);
            lines(console.out(), "not checked", findings.unchecked, command);
            console.out().print(findings.conclusion());
        }
        if (!findings.passed()) {
            throw new ExitException(ExitException.FAILED, "");
        }
    }

    private static void json(
            Json out, String field, Map<Finding, Set<String>> findings, UnaryOperator<String> command) {
        out.open("[");
        findings.forEach((finding, members) -> {
            out.open("{").text("check", finding.check().text()).texts("members", List.copyOf(members));
            out.text(field, finding.text())
                    .text("remedy", command.apply(finding.remedy()))
                    .close("}");
        });
        out.close("]");
    }

    /**
     * Prints one line for each finding. Control characters are escaped, so that text from a member cannot break the
     * line or send commands to the terminal.
     */
    private static void lines(
            Output out, String kind, Map<Finding, Set<String>> findings, UnaryOperator<String> command) {
        findings.forEach((finding, members) -> {
            String text =
                    finding.text() + (finding.remedy().isEmpty() ? "" : ". Remedy: " + command.apply(finding.remedy()));
            String line =
                    Quoted.of(kind + " [" + finding.check().text() + "] " + String.join(", ", members) + ": " + text);
            out.println(line.substring(1, line.length() - 1).replace("\\\"", "\""));
        });
    }
}
