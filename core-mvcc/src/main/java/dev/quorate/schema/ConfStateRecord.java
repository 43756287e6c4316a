/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.JsonWriter;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Encoding of the configuration in bucket {@code meta}: the message {@code raftpb.ConfState} as JSON.
 *
 * @param voters ids of the voters
 * @param learners ids of the learners
 * @param votersOutgoing voters of the outgoing configuration; empty outside a joint configuration
 * @param learnersNext voters of the outgoing configuration that become learners when the joint configuration is left
 * @param autoLeave whether the leader leaves the joint configuration automatically
 */
@API(status = API.Status.INTERNAL)
public record ConfStateRecord(
        List<Long> voters, List<Long> learners, List<Long> votersOutgoing, List<Long> learnersNext, boolean autoLeave) {
    /** Copies the lists. */
    public ConfStateRecord {
        voters = List.copyOf(voters);
        learners = List.copyOf(learners);
        votersOutgoing = List.copyOf(votersOutgoing);
        learnersNext = List.copyOf(learnersNext);
    }

    /**
     * Creates the record of a simple (not joint) configuration.
     *
     * @param voters ids of the voters
     * @param learners ids of the learners
     */
    public static ConfStateRecord of(List<Long> voters, List<Long> learners) {
        return new ConfStateRecord(voters, learners, List.of(), List.of(), false);
    }

    /**
     * Encodes the record.
     *
     * @return the JSON
     */
    public Bytes encode() {
        return new JsonWriter()
                .numbersIfAny("voters", voters)
                .numbersIfAny("learners", learners)
                .numbersIfAny("voters_outgoing", votersOutgoing)
                .numbersIfAny("learners_next", learnersNext)
                .bool("auto_leave", autoLeave)
                .toBytes();
    }
}
