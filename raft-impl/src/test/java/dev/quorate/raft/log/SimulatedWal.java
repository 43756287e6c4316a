/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.simulation.Chance;
import dev.quorate.raft.simulation.Crash;
import dev.quorate.raft.simulation.Rules;
import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.raft.simulation.SimulatedProcess;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.RaftLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The files of a member's real {@link Wal} in a simulation. The member's {@link SimulatedDisk} is the model: after any
 * crash, the files must hold its content, and at most a prefix of the interrupted write.
 */
public final class SimulatedWal {
    private static final int CALLS_OF_A_STARTUP = 10;

    /** An open log, and the content that its startup has read. */
    public record Opened(RaftLog log, StoredLog stored) {}

    private final SimulatedDisk model;
    private final Chance chance;
    private final Rules rules;
    private final SimulatedFolder segments;
    private final SimulatedFolder snapshots;
    private final WalOptions options;
    private boolean created;
    private int tornTails;

    /** Draws the settings of the log. A file has room for 3 to 15 batches. */
    public SimulatedWal(SimulatedDisk model, Chance chance, Rules rules) {
        this.model = model;
        this.chance = chance;
        this.rules = rules;
        segments = new SimulatedFolder(chance);
        snapshots = new SimulatedFolder(chance);
        options = new WalOptions(
                Path.of("wal"),
                Path.of("snap"),
                (4L + chance.dice(13)) * LogFiles.ALIGNMENT,
                new WalOptions.Retention(1 + chance.dice(5), 1 + chance.dice(3)),
                true,
                () -> Bytes.EMPTY,
                Wal.Observer.NONE);
    }

    /** Returns how many startups have found a torn write. */
    public int tornTails() {
        return tornTails;
    }

    /**
     * Opens the log for a new process, and tells the model how much of an interrupted write has survived. Before that,
     * the power may fail, and other startups may crash halfway.
     *
     * @param applied applied index of storage
     */
    public Opened open(SimulatedProcess process, long applied) {
        try {
            Opened opened = created ? restart(process, applied) : create(process);
            StoredLog found = opened.stored();
            if (!model.keepUntil(() -> matches(found, applied))) {
                throw rules.violated(
                        "the WAL keeps all durable writes, and adds only a prefix of an interrupted one",
                        process,
                        List.of(found.snapshot(), found.state(), found.lastIndex()),
                        List.of(model.mark(), model.state(), model.lastIndex()));
            }
            return opened;
        } catch (IOException | UncheckedIOException | WalDamagedException e) {
            throw rules.violated("the WAL opens after a crash", process, e);
        }
    }

    private Opened create(SimulatedProcess process) {
        created = true;
        Life life = new Life(process, 0);
        Wal wal = Wal.create(options, segments.usedBy(life), snapshots.usedBy(life), model.memberId(), 1);
        wal.append(model.entries(), model.state());
        life.started = true;
        return new Opened(wal, new StoredLog(model.state(), model.mark(), model.entries()));
    }

    private Opened restart(SimulatedProcess process, long applied) throws IOException {
        while (true) {
            if (chance.dice(2) == 0) {
                segments.losePower();
                snapshots.losePower();
            }
            Life life = new Life(process, chance.dice(2) * chance.dice(CALLS_OF_A_STARTUP));
            LogFiles files = segments.usedBy(life);
            WalContent content = WalScan.read(files, applied, chance.dice(5000), mark -> true)
                    .orElseThrow(() -> new IOException("the log has no file"));
            tornTails += content.tornTail().isPresent() ? 1 : 0;
            try {
                Wal wal = Wal.open(options, files, snapshots.usedBy(life), content);
                life.started = true;
                return new Opened(wal, new StoredLog(content.state(), content.snapshot(), content.entries()));
            } catch (Crash e) {
                // the next startup finds what this one has left
            }
        }
    }

    /** A startup may omit applied entries, except the last one. */
    private boolean matches(StoredLog found, long applied) {
        List<Entry> expected = model.entries();
        int omitted = expected.size() - found.entries().size();
        return found.snapshot().equals(model.mark())
                && found.state().equals(model.state())
                && (omitted == 0 || (omitted > 0 && model.mark().index() + omitted < applied))
                && found.entries().equals(expected.subList(omitted, expected.size()));
    }

    /** No other event happens during a startup. Afterwards, the process has the faults of its simulation. */
    private static final class Life implements SimulatedFolder.Caller {
        private final SimulatedProcess process;
        private int crashIn; // number of writes until the startup crashes; 0 for never
        private boolean started;

        Life(SimulatedProcess process, int crashIn) {
            this.process = process;
            this.crashIn = crashIn;
        }

        @Override
        public void awaitWrite() throws IOException {
            if (started) {
                process.survive();
                if (process.failsNow()) {
                    throw new IOException("the disk has failed");
                }
            } else if (--crashIn == 0) {
                throw new Crash();
            }
        }

        @Override
        public void awaitRead() {
            if (started) {
                process.interleave();
                process.requireAlive();
            }
        }

        @Override
        public boolean isDead() {
            return process.isDead();
        }
    }
}
