/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.migrate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.KeyText;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Progress;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.session.Session;
import dev.quorate.migrate.Differences;
import dev.quorate.migrate.MigrationReport.Reason;
import dev.quorate.migrate.TtlMode;
import dev.quorate.migrate.live.LiveCopy;
import dev.quorate.migrate.live.LiveReport;
import dev.quorate.migrate.live.LiveTarget.Job;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.SSLContext;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** {@code migrate --from}: copies a running server with the v2 API to the cluster at {@code --endpoints}. */
@API(status = API.Status.INTERNAL)
public final class LiveMigration {
    private static final Bytes ALL = Bytes.utf8("/");
    private static final List<String> OFFLINE_FLAGS =
            List.of("data-dir", "wal-dir", "to", "storage", "transformer", "with-auth", "with-hidden");

    private LiveMigration() {}

    /**
     * Copies until the process receives a signal, or performs a dry run.
     *
     * @param arguments flags of the command; {@code from} has the endpoints, {@code prefix} selects keys
     * @param console streams
     * @param ttl treatment of keys with a TTL
     * @throws IOException if the report cannot be written
     */
    public static void run(Arguments arguments, Console console, TtlMode ttl) throws IOException {
        refuseOfflineFlags(arguments);
        List<URI> endpoints =
                arguments.texts("from").stream().map(LiveMigration::url).toList();
        SSLContext tls = SourceTls.context(arguments, endpoints);
        Bytes prefix = arguments.bytes("prefix").isEmpty() ? ALL : arguments.bytes("prefix");
        Session session = Session.of(arguments, console);
        SourceTls.refuseMisplacedFiles(arguments, endpoints, session);
        KvTarget target = new KvTarget(calls(session), console, prefix);
        LiveCopy copy = new LiveCopy(endpoints, tls, target, prefix, ttl);
        if (arguments.isSet("with-auth")) { // true was refused above
            copy.withoutAuth();
        }
        load(target);
        Job saved = target.job();
        if (saved != null && saved.ttl() != ttl) {
            console.err()
                    .println("warning: the keys were copied with --ttl="
                            + saved.ttl().name().toLowerCase(Locale.ROOT))
                    .flush();
        }
        String file = arguments.text("report");
        boolean dry = arguments.bool("dry-run");
        LiveReport report = perform(copy, endpoints, dry, console);
        summarize(report, copy.differences(), dry, console);
        if (!dry) {
            console.err()
                    .println("the keys are in the cluster at " + String.join(",", session.endpoints())
                            + "; to go back, use the old cluster, which is unchanged and gets no later writes")
                    .flush();
        }
        if (!file.isEmpty()) {
            write(report, Path.of(file));
        }
        if (!dry) {
            console.out().println("the copy is complete up to index " + report.index());
        }
    }

    /** Refuses the flags of a live copy in the migration of a data directory. */
    public static void refuseLiveFlags(Arguments arguments) {
        SourceTls.refuseFlags(arguments, "without --from");
    }

    private static void load(KvTarget target) {
        try {
            target.load();
        } catch (EtcdException e) {
            if (e.is(EtcdError.USER_EMPTY)) {
                throw new IllegalArgumentException(
                        "the new cluster has authentication enabled: give one of its users with --user");
            }
            throw e;
        }
    }

    private static URI url(String text) {
        try {
            return new URI(text);
        } catch (URISyntaxException e) { // its message would show the password
            throw new IllegalArgumentException("an address of --from is not of the form http://host:port; in"
                    + " http://user:password@host:port, special characters need percent-encoding");
        }
    }

    private static void refuseOfflineFlags(Arguments arguments) {
        for (String name : OFFLINE_FLAGS) {
            Flag flag = arguments.flag(name);
            if (flag != null
                    && arguments.isSet(name)
                    && (flag.kind() == Flag.Kind.BOOL
                            ? arguments.bool(name)
                            : !arguments.text(name).equals(flag.value()))) {
                throw ExitException.badArguments("--" + name
                        + " has no effect with --from: omit it, or migrate the data directory of a stopped member");
            }
        }
    }

    /** Calls have a time limit only on request, since the default is too short for a large transaction. */
    private static Client calls(Session session) {
        return session.hasCommandTimeout() ? session.timedCalls() : session.client();
    }

    private static LiveReport perform(LiveCopy copy, List<URI> endpoints, boolean dry, Console console) {
        ListingProgress progress = new ListingProgress(console);
        copy.onListing(progress::update);
        try {
            if (dry) {
                LiveReport planned = copy.dryRun();
                progress.end();
                return planned;
            }
            console.user().onEnd(copy::stop);
            boolean[] following = new boolean[1];
            copy.run(position -> {
                progress.end();
                if (!following[0]) {
                    following[0] = true;
                    console.out()
                            .println("copied all keys; following changes after index " + position
                                    + " until this command is stopped")
                            .flush();
                }
            });
            progress.end();
            return copy.report();
        } catch (IOException e) {
            String again = dry ? "" : "; run the command again to continue the copy";
            throw new ExitException(ExitException.FAILED, e.getMessage() + advice(e, endpoints) + again);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ExitException(ExitException.INTERRUPTED, "interrupted");
        } catch (IllegalStateException e) {
            throw new ExitException(ExitException.FAILED, FailureText.of(e));
        }
    }

    private static String advice(IOException failure, List<URI> endpoints) {
        return FailureText.of(failure).contains("requires user authentication")
                ? "; give a user of the old cluster that may read all keys, with its password, as user:password@host"
                        + " in --from"
                : SourceTls.advice(failure, endpoints);
    }

    /** Shows each listing of the source. Its size is estimated by that of the previous one. */
    private static final class ListingProgress {
        private final Console console;
        private @Nullable Progress bar;
        private long read;
        private long expected;

        ListingProgress(Console console) {
            this.console = console;
        }

        void update(String phase, long keys) {
            if (bar == null || keys == 1) {
                end();
                bar = new Progress(console, phase + " keys");
                expected = read;
            }
            read = keys;
            bar.update(keys, keys <= expected ? expected : 0);
        }

        void end() {
            if (bar != null) {
                bar.end();
                bar = null;
            }
        }
    }

    /** Prints the counts on standard error, like the migration of a data directory. */
    private static void summarize(LiveReport report, Differences differences, boolean dry, Console console) {
        console.err()
                .println(
                        dry
                                ? "the source has " + report.keys() + " keys at index " + report.index()
                                        + "; would store " + report.stored() + " and delete " + report.deleted()
                                : "compared " + report.keys() + " keys and their values: source and target are equal;"
                                        + " stored " + report.stored() + ", deleted " + report.deleted());
        differences.warnings().forEach(console.err()::println);
        console.err()
                .println("a live copy omits hidden keys (_name), users, roles and keys of the v3 API, and cannot count"
                        + " them; quoratectl migrate with --data-dir and --with-auth keeps them")
                .flush();
    }

    private static void write(LiveReport report, Path file) throws IOException {
        List<String> lines = new ArrayList<>();
        lines.add(Reason.HIDDEN.text() + "\t(unknown: the v2 API does not list hidden keys)");
        report.omitted().forEach(each -> lines.add(reportLine(each.reason().text(), each.name())));
        report.replaced().forEach(key -> lines.add(reportLine("replaced bytes", key)));
        Files.write(file, lines);
    }

    /** Returns a line of the file of {@code --report}. */
    public static String reportLine(String reason, String name) {
        return reason + "\t" + KeyText.of(Bytes.utf8(name));
    }
}
