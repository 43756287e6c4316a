/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.simulation;

import dev.quorate.raft.spi.LogReader;
import java.io.UncheckedIOException;
import java.util.Optional;

/** Checks all that a real log returns for followers. */
final class CheckedReader implements LogReader {
    private static final int BYTES_MAX = 3000;

    private final LogReader real;
    private final SimulatedProcess process;
    private final Chance chance;
    private final Rules rules;
    private final long sizeFactor; // a log that counts as large makes followers need a snapshot

    CheckedReader(LogReader real, SimulatedProcess process, Chance chance, Rules rules) {
        this.real = real;
        this.process = process;
        this.chance = chance;
        this.rules = rules;
        sizeFactor = chance.dice(3) == 0 ? 1024 : 1;
    }

    /** Reads from a random index. Followers alone would rarely ask for an index at which an entry was replaced. */
    void probe(SimulatedDisk model) {
        long committed = Math.min(model.state().commit(), model.lastIndex());
        long first = committed - chance.dice(4 << chance.dice(5));
        if (first > 1) {
            boolean found =
                    checkedRead(first, committed, chance.dice(BYTES_MAX)).isPresent();
            rules.require(
                    found || first < model.firstIndex(), "the WAL serves the entries that it has kept", process, first);
        }
    }

    @Override
    public Optional<Slice> read(long first, long committed, long bytesMax) {
        Optional<Slice> slice = checkedRead(first, committed, Math.min(bytesMax, chance.dice(BYTES_MAX)));
        slice.ifPresent(sent -> rules.served(sent.entries().size()));
        return slice;
    }

    private Optional<Slice> checkedRead(long first, long committed, long bytesMax) {
        process.requireAlive();
        Optional<Slice> slice;
        try {
            slice = real.read(first, committed, bytesMax);
        } catch (UncheckedIOException e) {
            throw rules.violated("an intact WAL can be read", process, first, e);
        }
        slice.ifPresent(found -> rules.read(process, first, found));
        return slice;
    }

    @Override
    public long durableIndex() {
        return real.durableIndex();
    }

    @Override
    public long term(long index) {
        return real.term(index);
    }

    @Override
    public long bytesFrom(long index) {
        long bytes = real.bytesFrom(index);
        return bytes == Long.MAX_VALUE ? bytes : bytes * sizeFactor;
    }
}
