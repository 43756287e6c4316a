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
 * Configuration change of several members: the data of an entry of type {@link EntryType#CONF_CHANGE_V2}, encoded as
 * {@code raftpb.ConfChangeV2}.
 *
 * <p>A change without steps and with {@link Transition#AUTO} leaves a joint configuration.
 *
 * @param transition whether and how a joint configuration is used
 * @param changes steps in order
 * @param context description of the change by the server; opaque to Raft
 */
@API(status = API.Status.INTERNAL)
public record ConfChangeV2(Transition transition, List<ConfChangeSingle> changes, Bytes context) {
    /** Use of a joint configuration. {@link #ordinal()} is the number in {@code raftpb.ConfChangeTransition}. */
    public enum Transition {
        /** Joint configuration, left automatically, if more than one voter changes; otherwise none. */
        AUTO,
        /** Joint configuration that the leader leaves automatically. */
        JOINT_IMPLICIT,
        /** Joint configuration that is left by another change. */
        JOINT_EXPLICIT
    }

    /**
     * Leaves a joint configuration. Empty data decode to this value, so that the leader can propose it regardless of
     * the limits for proposals.
     */
    public static final ConfChangeV2 LEAVE_JOINT = new ConfChangeV2(Transition.AUTO, List.of(), Bytes.EMPTY);

    /** Copies the list. */
    public ConfChangeV2 {
        changes = List.copyOf(changes);
    }

    /** Returns whether this change leaves a joint configuration. */
    public boolean leavesJoint() {
        return transition == Transition.AUTO && changes.isEmpty();
    }

    /** Returns whether this change enters a joint configuration. */
    public boolean entersJoint() {
        return transition != Transition.AUTO || changes.size() > 1;
    }

    /** Returns whether the leader leaves the joint configuration of this change automatically. */
    public boolean autoLeave() {
        return transition != Transition.JOINT_EXPLICIT;
    }

    /**
     * Encodes the change.
     *
     * @return a {@code raftpb.ConfChangeV2}
     */
    public Bytes encode() {
        ProtoWriter writer = new ProtoWriter(context.length() + 64).varintAlways(1, transition.ordinal());
        for (ConfChangeSingle change : changes) {
            int mark = writer.begin(2);
            writer.varintAlways(1, change.type().ordinal())
                    .varintAlways(2, change.nodeId())
                    .end(mark);
        }
        return writer.bytes(3, context).toBytes();
    }

    /**
     * Decodes a change.
     *
     * @param encoded a {@code raftpb.ConfChangeV2}
     * @throws MalformedProtoException if the bytes are malformed
     */
    public static ConfChangeV2 decode(Bytes encoded) {
        long transition = 0;
        List<ConfChangeSingle> changes = new ArrayList<>();
        Bytes context = Bytes.EMPTY;
        ProtoReader reader = new ProtoReader(encoded);
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> transition = reader.varint();
                case 2 -> changes.add(single(reader.message()));
                case 3 -> context = reader.bytes();
                default -> reader.skip();
            }
        }
        if (transition < 0 || transition >= Transition.values().length) {
            throw new MalformedProtoException("unknown transition of a configuration change: " + transition);
        }
        return new ConfChangeV2(Transition.values()[(int) transition], changes, context);
    }

    private static ConfChangeSingle single(ProtoReader reader) {
        long type = 0;
        long nodeId = 0;
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> type = reader.varint();
                case 2 -> nodeId = reader.varint();
                default -> reader.skip();
            }
        }
        return new ConfChangeSingle(ConfChange.Type.of(type), nodeId);
    }
}
