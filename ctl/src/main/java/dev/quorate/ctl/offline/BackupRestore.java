/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.api.snapshot.ObjectStore.TransientException;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.feature.backup.BackupTimelines;
import dev.quorate.server.feature.backup.RestoreContext;
import dev.quorate.server.feature.backup.RestorePoint;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.store.BackupStore;
import dev.quorate.server.offline.BackupFetch;
import dev.quorate.server.timeline.TimelineId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One run of {@code backup fetch} or {@code backup verify}. */
final class BackupRestore {
    /** About five minutes of retries for one object. */
    private static final int FAILURES_MAX = 32;

    private static final long CATCH_UP_SECONDS_MIN = 60;
    private static final long CATCH_UP_SECONDS_MAX = 900;

    private final Arguments arguments;
    private final Console console;
    private final @Nullable TimelineId timeline;
    private final @Nullable OffsetDateTime time;
    private final ScratchWork scratchWork;
    private int failuresMax = 3; // until the location has been listed, since its URL may be wrong

    private interface Work {
        void run(BackupTimelines timelines, RestorePoint point, Path scratch) throws IOException;
    }

    BackupRestore(Arguments arguments, Console console) {
        this.arguments = arguments;
        this.console = console;
        if (arguments.isSet("time") && arguments.isSet("rev")) {
            throw ExitException.badArguments("choose either --time or --rev");
        } else if (arguments.isSet("rev") && arguments.number("rev") < 1) {
            throw ExitException.badArguments("--rev must be at least 1; omit it for the latest state");
        }
        timeline = TimelineId.parse(arguments.text("timeline"));
        if (timeline == null && arguments.isSet("timeline")) {
            throw ExitException.badArguments("--timeline must be a hexadecimal ID that \"backup list\" prints");
        }
        Instant now = Instant.ofEpochMilli(console.timer().wallMillis());
        time = arguments.isSet("time") ? TypedTime.parse(arguments.text("time"), ZoneId.systemDefault(), now) : null;
        scratchWork = new ScratchWork(console);
    }

    void fetch() throws IOException {
        if (arguments.count() != 2 || ConfigRules.isUrl(arguments.text(1))) {
            throw ExitException.badArguments("backup fetch expects two arguments <location> <file>");
        }
        Path file = Path.of(arguments.text(1));
        if (Files.exists(file.toAbsolutePath(), LinkOption.NOFOLLOW_LINKS)) {
            throw new ExitException(ExitException.FAILED, "\"" + file + "\" exists already; name a new file");
        }
        run(Objects.requireNonNull(file.toAbsolutePath().getParent()), List.of(), (timelines, point, scratch) -> {
            timelines.faults().forEach(this::warn);
            if (!arguments.bool("accept-suspect")) {
                refuseSuspect(timelines, point, ". To fetch the suspect data anyway, add --accept-suspect");
            }
            write(point, file, scratch);
            console.out().println("Snapshot saved at " + file);
        });
    }

    void verify() throws IOException {
        if (arguments.count() != 1) {
            throw ExitException.badArguments("backup verify expects one argument <location>");
        }
        String usual = console.environment().getOrDefault("TMPDIR", System.getProperty("java.io.tmpdir"));
        Path parent = Path.of(arguments.isSet("temp-dir") ? arguments.text("temp-dir") : usual);
        LiveHash cluster = arguments.isSet("endpoints") ? new LiveHash(arguments, console) : null;
        run(parent, cluster == null ? List.of() : cluster.peerUrls(), (timelines, point, scratch) -> {
            if (cluster != null) {
                cluster.distrust(point.timelineId()).ifPresent(this::warn);
            }
            if (cluster != null && time == null) {
                cluster.prefetch(
                        arguments.isSet("rev")
                                ? arguments.number("rev")
                                : end(timelines, point).revision());
            }
            Path file = scratch.resolve("verified.db");
            LogMark reached = write(point, file, scratch);
            if (!timelines.faults().isEmpty()) {
                throw new ExitException(ExitException.FAILED, String.join("; ", timelines.faults()));
            }
            refuseSuspect(timelines, point, "");
            String result = cluster == null
                    ? "not compared with the cluster, since --endpoints is not given"
                    : cluster.compare(
                            file, reached.revision(), end(timelines, point).revision());
            console.out().println(result).flush();
            if (cluster != null && time == null && !arguments.isSet("rev")) {
                awaitArchive(timelines, point.timelineId(), reached.revision(), cluster.revision());
            }
        });
    }

    private static void refuseSuspect(BackupTimelines timelines, RestorePoint point, String remedy) throws IOException {
        if (point.isOutvoted()) {
            throw new ExitException(
                    ExitException.FAILED, timelines.refusalOf(point.backup()).orElseThrow() + remedy);
        }
    }

    /** Fails unless the archive reaches the revision that the cluster had when this command asked for its hash. */
    private void awaitArchive(BackupTimelines timelines, TimelineId id, long restored, long wanted) throws IOException {
        Duration pause = timelines.segmentPause(id).orElse(null);
        if (restored >= wanted) {
            return;
        } else if (pause == null) {
            warn("this timeline has no log archive, so only the next full backup will have the later writes");
            return;
        }
        long seconds = Math.clamp(3 * pause.toSeconds(), CATCH_UP_SECONDS_MIN, CATCH_UP_SECONDS_MAX);
        long deadline = console.timer().monotonicNanos() + TimeUnit.SECONDS.toNanos(seconds);
        while (timelines.archivedRevision(id) < wanted) {
            if (console.timer().monotonicNanos() - deadline >= 0) {
                throw new ExitException(
                        ExitException.FAILED,
                        "the archive has not reached the cluster's revision " + wanted + " within " + seconds
                                + " s: run \"quoratectl doctor\" to find out why");
            }
            sleep(Duration.ofSeconds(2));
        }
        console.out().println("the archive has caught up with revision " + wanted);
    }

    private void pause(TransientException cause, int failures) throws IOException {
        if (failures > failuresMax) {
            throw cause;
        }
        warn(FailureText.of(cause) + "; retrying");
        sleep(RestoreContext.Patience.backoff(failures));
    }

    private void sleep(Duration pause) {
        try {
            console.timer().pause(pause.toNanos());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ExitException(ExitException.INTERRUPTED, "interrupted");
        }
        scratchWork.requireNoSignal();
    }

    static void download(Runnable task) {
        Thread thread = new Thread(task, "quoratectl-download");
        thread.setDaemon(true);
        thread.start();
    }

    private void run(Path parent, List<String> peerUrls, Work work) throws IOException {
        if (!Files.isDirectory(parent)) {
            throw new ExitException(ExitException.FAILED, parent + " is not a directory");
        }
        if (time != null) {
            console.out()
                    .println("--time is read as " + time + ", which is " + time.toInstant())
                    .flush();
        }
        Failures.report("", "", () -> {
            try (BackupStore store = BackupCommands.open(arguments)) {
                BackupTimelines timelines =
                        new BackupTimelines(store, new RestoreContext(this::pause, BackupRestore::download), peerUrls);
                failuresMax = FAILURES_MAX;
                RestorePoint point = choose(timelines);
                timelines.others().forEach(this::warn); // they may have later writes
                point.warning().ifPresent(this::warn);
                String remedy = arguments.count() == 1 ? ": name another directory with --temp-dir" : "";
                scratchWork.run(parent, "quorate-fetch-", remedy, scratch -> work.run(timelines, point, scratch));
            }
        });
    }

    private RestorePoint choose(BackupTimelines timelines) {
        if (time != null) {
            return timelines.atTime(timeline, time.toInstant().toEpochMilli());
        }
        return arguments.isSet("rev")
                ? timelines.atRevision(timeline, arguments.number("rev"))
                : timelines.latest(timeline);
    }

    private LogMark write(RestorePoint point, Path file, Path scratch) throws IOException {
        LogMark reached = BackupFetch.write(point, file, scratch, "bbolt", scratchWork);
        scratchWork.endProgress();
        console.out()
                .println("restored revision " + reached.revision() + " of "
                        + BackupCommands.time(
                                time == null
                                        ? reached.millis()
                                        : time.toInstant().toEpochMilli())
                        + ", timeline " + point.timelineId() + ", from " + point.backup() + " and "
                        + (reached.index() - point.start().index()) + " log entries")
                .flush();
        return reached;
    }

    private static LogMark end(BackupTimelines timelines, RestorePoint point) {
        return timelines.spans().stream()
                .filter(span -> span.timeline().equals(point.timelineId()))
                .map(BackupTimelines.Span::last)
                .reduce(point.start(), (one, other) -> other.index() >= one.index() ? other : one);
    }

    private void warn(String problem) {
        console.err().println("warning: " + problem).flush();
    }
}
