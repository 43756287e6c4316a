/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Voters and learners, encoded as {@code raftpb.ConfState}. All ids are unsigned.
 *
 * <p>The last three components are empty or false unless the configuration is joint.
 *
 * @param voters voters; in a joint configuration, those of the new configuration
 * @param votersOutgoing voters of the old configuration
 * @param learnersNext voters of the old configuration that become learners in the new one
 * @param autoLeave whether the leader leaves the joint configuration automatically
 */
@API(status = API.Status.STABLE)
public record ConfState(
        List<Long> voters, List<Long> learners, List<Long> votersOutgoing, List<Long> learnersNext, boolean autoLeave) {
    /** Configuration without members. */
    public static final ConfState EMPTY = of(List.of(), List.of());

    /** Copies the lists. */
    public ConfState {
        voters = List.copyOf(voters);
        learners = List.copyOf(learners);
        votersOutgoing = List.copyOf(votersOutgoing);
        learnersNext = List.copyOf(learnersNext);
    }

    /** Returns a configuration that is not joint. */
    public static ConfState of(List<Long> voters, List<Long> learners) {
        return new ConfState(voters, learners, List.of(), List.of(), false);
    }

    /**
     * Compares two configurations without regard to the order of ids.
     *
     * @return true if they are equivalent
     */
    public boolean isEquivalent(ConfState other) {
        return autoLeave == other.autoLeave
                && isEquivalent(voters, other.voters)
                && isEquivalent(learners, other.learners)
                && isEquivalent(votersOutgoing, other.votersOutgoing)
                && isEquivalent(learnersNext, other.learnersNext);
    }

    private static boolean isEquivalent(List<Long> some, List<Long> others) {
        return some.stream().sorted().toList().equals(others.stream().sorted().toList());
    }

    /**
     * Encodes the configuration.
     *
     * @return a {@code raftpb.ConfState}
     */
    public Bytes encode() {
        ProtoWriter writer = new ProtoWriter(64);
        voters.forEach(id -> writer.varintAlways(1, id));
        learners.forEach(id -> writer.varintAlways(2, id));
        votersOutgoing.forEach(id -> writer.varintAlways(3, id));
        learnersNext.forEach(id -> writer.varintAlways(4, id));
        return writer.varintAlways(5, autoLeave ? 1 : 0).toBytes();
    }

    /**
     * Decodes a configuration.
     *
     * @param encoded a {@code raftpb.ConfState}
     * @throws MalformedProtoException if the bytes are malformed
     */
    public static ConfState decode(Bytes encoded) {
        List<Long> voters = new ArrayList<>();
        List<Long> learners = new ArrayList<>();
        List<Long> votersOutgoing = new ArrayList<>();
        List<Long> learnersNext = new ArrayList<>();
        boolean autoLeave = false;
        ProtoReader reader = new ProtoReader(encoded);
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> voters.add(reader.varint());
                case 2 -> learners.add(reader.varint());
                case 3 -> votersOutgoing.add(reader.varint());
                case 4 -> learnersNext.add(reader.varint());
                case 5 -> autoLeave = reader.bool();
                default -> reader.skip();
            }
        }
        return new ConfState(voters, learners, votersOutgoing, learnersNext, autoLeave);
    }
}
