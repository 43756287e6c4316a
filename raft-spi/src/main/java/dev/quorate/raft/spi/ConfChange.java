/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Configuration change of one member: the data of an entry of type {@link EntryType#CONF_CHANGE}, encoded as
 * {@code raftpb.ConfChange}.
 *
 * @param id request id, 0 for none
 * @param nodeId member id, unsigned
 * @param context description of the member by the server; opaque to Raft
 */
@API(status = API.Status.INTERNAL)
public record ConfChange(long id, Type type, long nodeId, Bytes context) {
    /** Type of a change. {@link #ordinal()} is the number in {@code raftpb.ConfChangeType}. */
    public enum Type {
        /** Adds a voter, or promotes a learner. */
        ADD_NODE,
        /** Removes a member. */
        REMOVE_NODE,
        /** Changes the addresses of a member. */
        UPDATE_NODE,
        /** Adds a learner. */
        ADD_LEARNER_NODE;

        static Type of(long number) {
            if (number < 0 || number >= values().length) {
                throw new MalformedProtoException("unknown type of a configuration change: " + number);
            }
            return values()[(int) number];
        }
    }

    /**
     * Converts the change to the form for several members.
     *
     * @return an equivalent change with the same context
     */
    public ConfChangeV2 toV2() {
        return new ConfChangeV2(ConfChangeV2.Transition.AUTO, List.of(new ConfChangeSingle(type, nodeId)), context);
    }

    /**
     * Encodes the change.
     *
     * @return a {@code raftpb.ConfChange}
     */
    public Bytes encode() {
        return new ProtoWriter(context.length() + 32)
                .varint(1, id)
                .varintAlways(2, type.ordinal())
                .varintAlways(3, nodeId)
                .bytes(4, context)
                .toBytes();
    }

    /**
     * Decodes a change.
     *
     * @param encoded a {@code raftpb.ConfChange}
     * @throws MalformedProtoException if the bytes are malformed
     */
    public static ConfChange decode(Bytes encoded) {
        long id = 0;
        long type = 0;
        long nodeId = 0;
        Bytes context = Bytes.EMPTY;
        ProtoReader reader = new ProtoReader(encoded);
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> id = reader.varint();
                case 2 -> type = reader.varint();
                case 3 -> nodeId = reader.varint();
                case 4 -> context = reader.bytes();
                default -> reader.skip();
            }
        }
        return new ConfChange(id, Type.of(type), nodeId, context);
    }
}
