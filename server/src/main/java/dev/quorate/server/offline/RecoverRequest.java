/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalDamagedException;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.MemberCheck;
import dev.quorate.server.datadir.RecoverFiles;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.datadir.RecoverRequests.State;
import dev.quorate.server.feature.autopilot.InstanceFolder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@code quoratectl recover}. The instance decides, since only it has the settings and certificates to reach
 * the others. A refusal is an {@link IllegalArgumentException}. Not thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class RecoverRequest {
    private static final String GUIDE = "see docs/operators/disaster-recovery.md";

    /** A look at the lock can make a starting instance fail, so it is rare. */
    private static final long SILENCE_MILLIS = 10_000;

    private final Path data;
    private final Request request;
    private final RecoverFiles files;
    private final LongSupplier wallMillis;
    private final Consumer<String> output;
    private final Consumer<String> progress;
    private List<String> shown = List.of();
    private long heardMillis;
    private long checkedMillis; // of the last response or look at the lock

    /** Creates a request that changes nothing unless it is confirmed. Both consumers receive one line at a time. */
    public RecoverRequest(
            Path data, boolean confirmed, LongSupplier wallMillis, Consumer<String> output, Consumer<String> progress) {
        this.data = data;
        this.wallMillis = wallMillis;
        this.output = output;
        this.progress = progress;
        request = confirmed ? Request.RECOVER : Request.CHECK;
        files = new RecoverFiles(data, wallMillis);
    }

    /** Makes the request. Returns true if the instance is stopped, so that no response will come. */
    public boolean submit() {
        boolean running = isRunning();
        List<Path> copies = copies();
        if (!DataDir.hasAutopilotRecord(data) && !copies.isEmpty()) {
            throw new IllegalArgumentException("data dir " + data + " has only data that was set aside, in " + copies
                    + ": start the instance, and repeat the command");
        } else if (!DataDir.hasAutopilotRecord(data)) {
            throw new IllegalArgumentException("data dir " + data
                    + (Files.exists(DataDir.member(data))
                            ? " has never run with the autopilot, or not since its file \"autopilot\" was moved away"
                            : " holds no member")
                    + ": correct --data-dir, or " + GUIDE);
        }
        if (!running) {
            if (copies.isEmpty()) { // otherwise the instance chooses among them
                VerdictLift.requireNoVerdict(DataDir.member(data));
            }
            copies.forEach(
                    copy -> output.accept("Old data was set aside in " + copy + ", and has " + describeCopy(copy)));
            output.accept("The instance is stopped, and has " + describeLog(!copies.isEmpty())
                    + ". Only a running instance can compare that with the other ones.");
        }
        try {
            if (running || request == Request.RECOVER) {
                files.submit(request);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write to data dir " + data + "; run the command as its owner", e);
        }
        if (!running && request == Request.RECOVER) {
            output.accept("Start it within " + RecoverFiles.EXPIRY_MINUTES
                    + " minutes, on this node and without a reboot. It then recovers, or logs why it"
                    + " refuses. To cancel, delete " + files.fileOf(request));
        }
        return !running;
    }

    private List<Path> copies() {
        try {
            return InstanceFolder.copiesIn(data);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read data dir " + data + "; run the command as its owner", e);
        }
    }

    private boolean isRunning() {
        try {
            DataDir.openReadOnly(data, null).close();
            return false;
        } catch (BootException e) {
            if (!e.isInUse()) {
                throw e;
            }
            return true;
        }
    }

    private static String describeCopy(Path copy) {
        try {
            return describe(MemberCheck.readLog(copy).orElse(null));
        } catch (WalDamagedException e) {
            return "a damaged log";
        }
    }

    private static String describe(@Nullable WalContent log) {
        return log == null ? "no log" : "a log up to index " + log.lastIndex() + " (term " + log.lastTerm() + ")";
    }

    private String describeLog(boolean hasCopies) {
        try (DataDir locked = DataDir.openReadOnly(data, null)) {
            WalContent log = Wal.read(locked.wal(), Long.MAX_VALUE, 0).orElse(null);
            if (log == null && !hasCopies) {
                throw new IllegalArgumentException(
                        "data dir " + data + " has no log: recover another instance, or " + GUIDE);
            }
            return describe(log);
        } catch (WalDamagedException e) {
            if (hasCopies) {
                return "a damaged log";
            }
            throw new IllegalArgumentException("recover another instance, since " + e.getMessage(), e);
        }
    }

    /**
     * Shows the new lines of the response, and returns whether it is complete.
     *
     * @param late whether to withdraw a request that the instance has not seen
     */
    public boolean poll(boolean late) throws IOException {
        RecoverFiles.Response response = files.response().orElse(null);
        if (response == null) {
            if (late) {
                Files.deleteIfExists(files.fileOf(request));
                throw new IllegalArgumentException("the instance does not respond, so the request is withdrawn. It runs"
                        + " without the autopilot, its disk is full, or it is still starting: see its log");
            }
            return false;
        }
        List<String> lines = response.lines();
        int end = lines.size() - (response.state() == State.REFUSED ? 1 : 0);
        if (!lines.equals(shown)) {
            boolean continues =
                    end >= shown.size() && lines.subList(0, shown.size()).equals(shown); // not after a restart
            lines.subList(continues ? shown.size() : 0, end).forEach(output);
            shown = lines;
            heardMillis = wallMillis.getAsLong();
            checkedMillis = heardMillis;
        }
        if (response.state().isFinal()) {
            if (request == Request.CHECK
                    || response.state() == State.REFUSED) { // a second command may wait for a success
                files.deleteResponse();
            }
            if (response.state() == State.REFUSED) {
                throw new IllegalArgumentException(
                        "the recovery is refused, and the data is unchanged: " + lines.get(end));
            }
        } else if (Math.abs(wallMillis.getAsLong() - checkedMillis) >= SILENCE_MILLIS) {
            checkedMillis = wallMillis.getAsLong();
            if (!isRunning()) {
                throw new IllegalArgumentException(
                        "the instance has stopped. Start it again, and it goes on; its log has the result");
            }
            progress.accept(
                    "still waiting: the instance has reported nothing for " + (checkedMillis - heardMillis) / 1000
                            + " seconds; see its log. It goes on if you interrupt this command");
        }
        return response.state().isFinal();
    }
}
