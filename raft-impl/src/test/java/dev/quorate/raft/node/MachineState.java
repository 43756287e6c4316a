/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * State after an entry: number of applied commands, a hash of all entries, and the membership.
 *
 * @param index index of the entry
 * @param term its term
 * @param revision number of applied commands
 * @param hash hash of all entries
 * @param ever all members so far
 * @param confState the current members
 */
record MachineState(long index, long term, long revision, long hash, List<Long> ever, ConfState confState) {
    static final MachineState EMPTY = new MachineState(0, 0, 0, 17, List.of(), ConfState.EMPTY);

    /** Every seventh configuration change is rejected without a reason, as a server may do. */
    private static final int REJECTION_INTERVAL = 7;

    MachineState after(Entry entry) {
        long commands = isCommand(entry) ? revision + 1 : revision;
        long mixed = hash;
        mixed = (mixed ^ entry.index()) * 1099511628211L;
        mixed = (mixed ^ entry.term()) * 1099511628211L;
        mixed = (mixed ^ entry.data().hashCode()) * 1099511628211L;
        if (entry.type() == EntryType.NORMAL || refuses(entry)) {
            return new MachineState(entry.index(), entry.term(), commands, mixed, ever, confState);
        }
        ConfChange change = ConfChange.decode(entry.data());
        List<Long> members = Stream.concat(ever.stream(), Stream.of(change.nodeId()))
                .distinct()
                .toList();
        return new MachineState(entry.index(), entry.term(), commands, mixed, members, changed(change));
    }

    static boolean isCommand(Entry entry) {
        return entry.type() == EntryType.NORMAL && !entry.data().isEmpty();
    }

    /** Returns whether the server rejects a configuration change. */
    boolean refuses(Entry entry) {
        if (entry.term() == 1) {
            return false; // the initial members
        }
        ConfChange change = ConfChange.decode(entry.data());
        long id = change.nodeId();
        boolean voter = confState.voters().contains(id);
        boolean learner = confState.learners().contains(id);
        boolean sensible = switch (change.type()) {
            case ADD_NODE -> learner || !wasMember(id);
            case ADD_LEARNER_NODE -> !wasMember(id);
            case UPDATE_NODE -> voter || learner;
            case REMOVE_NODE -> learner || (voter && confState.voters().size() > 1);
        };
        return !sensible || entry.index() % REJECTION_INTERVAL == 0;
    }

    boolean wasMember(long id) {
        return ever.contains(id);
    }

    boolean isMember(long id) {
        return confState.voters().contains(id) || confState.learners().contains(id);
    }

    boolean isRemoved(long id) {
        return wasMember(id) && !isMember(id);
    }

    private ConfState changed(ConfChange change) {
        List<Long> voters = new ArrayList<>(confState.voters());
        List<Long> learners = new ArrayList<>(confState.learners());
        long id = change.nodeId();
        if (change.type() == ConfChange.Type.UPDATE_NODE) {
            return confState;
        }
        voters.remove(id);
        learners.remove(id);
        if (change.type() == ConfChange.Type.ADD_NODE) {
            voters.add(id);
        } else if (change.type() == ConfChange.Type.ADD_LEARNER_NODE) {
            learners.add(id);
        }
        return ConfState.of(voters, learners);
    }

    byte[] encode() {
        ProtoWriter writer = new ProtoWriter(64);
        ever.forEach(id -> writer.varintAlways(5, id));
        return writer.varintAlways(1, index)
                .varintAlways(2, term)
                .varintAlways(3, revision)
                .varintAlways(4, hash)
                .bytes(6, confState.encode())
                .toBytes()
                .toArray();
    }

    static MachineState decode(byte[] encoded) {
        long[] numbers = new long[5];
        List<Long> ever = new ArrayList<>();
        Bytes confState = Bytes.EMPTY;
        ProtoReader reader = new ProtoReader(Bytes.wrap(encoded));
        while (reader.next()) {
            if (reader.field() == 6) {
                confState = reader.bytes();
            } else if (reader.field() == 5) {
                ever.add(reader.varint());
            } else {
                numbers[reader.field()] = reader.varint();
            }
        }
        return new MachineState(numbers[1], numbers[2], numbers[3], numbers[4], ever, ConfState.decode(confState));
    }
}
