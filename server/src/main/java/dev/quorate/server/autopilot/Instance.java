/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.model.Member;
import dev.quorate.schema.MemberRecords;
import dev.quorate.server.autopilot.History.Fork;
import dev.quorate.server.backup.KnownSnapshot;
import dev.quorate.server.node.Position;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The record that binds a member id to a data directory. Instances also send it to each other. Immutable.
 *
 * @param self id, name and peer URLs, as a learner
 * @param history has the cluster id 0 in the stage {@code EMPTY}. Its end is stored only with data that is set aside
 * @param members the founders, or the members at the time of the join; in the answer of a member, the current ones
 * @param founder whether the log begins with the entries that add {@code members}
 * @param agreedSeeds the last list that all seeds have reported; empty if there is none
 * @param forceSeen whether {@code force-new-cluster} was set at the last start, so that it no longer acts
 * @param repair what a disaster has left to do
 */
@API(status = API.Status.INTERNAL)
// More than seven components: one per field of the stored record
public record Instance(
        Member self,
        Stage stage,
        History history,
        List<Member> members,
        boolean founder,
        String agreedSeeds,
        boolean forceSeen,
        Repair repair) {
    /** How far an instance has come. The order is stored. */
    public enum Stage {
        /** Has never belonged to a cluster. */
        EMPTY,
        /** Is a founder, and waits until the others have stored the cluster too. */
        FOUNDING,
        /** May run Raft. */
        MEMBER,
        /** Was removed, and has a new id beside its old data. */
        REJOINING
    }

    public long id() {
        return self.id();
    }

    public long clusterId() {
        return history.clusterId();
    }

    /** Returns whether the instance has, or has had, the log of a cluster. */
    boolean hasData() {
        return stage == Stage.MEMBER || stage == Stage.REJOINING;
    }

    Instance in(Stage next, History data, List<Member> known, boolean founds) {
        return new Instance(self, next, data, known, founds, agreedSeeds, forceSeen, repair);
    }

    Instance with(Repair next) {
        return new Instance(self, stage, history, members, founder, agreedSeeds, forceSeen, next);
    }

    /** Returns whether the instance lists itself as a voter. */
    boolean votes() {
        return members.stream().anyMatch(member -> member.id() == id() && !member.learner());
    }

    Instance with(History data) {
        return in(stage, data, members, founder);
    }

    boolean lists(long id) {
        return members.stream().anyMatch(member -> member.id() == id);
    }

    Bytes encode() {
        ProtoWriter out = new ProtoWriter()
                .bytes(1, MemberRecords.encode(self))
                .varint(2, stage.ordinal())
                .varint(3, clusterId())
                .bytes(4, MemberRecords.encodeAll(members))
                .bool(5, founder)
                .string(6, agreedSeeds)
                .bool(7, forceSeen)
                .varint(10, history.formerId())
                .varint(11, repair.step().ordinal())
                .bytes(
                        12,
                        repair.snapshot() == null ? Bytes.EMPTY : repair.file().encode());
        history.forks().forEach(fork -> out.bytesAlways(8, fork.encode()));
        if (history.end() != null) {
            out.bytesAlways(9, new Fork(0, 0, history.end()).encode());
        }
        return out.toBytes();
    }

    /** Returns null if the bytes are no record. */
    static @Nullable Instance tryDecode(Bytes bytes) {
        try {
            return decode(bytes);
        } catch (RuntimeException e) {
            return null;
        }
    }

    /** Throws an unchecked exception if the bytes are no record. */
    public static Instance decode(Bytes bytes) {
        @Nullable Member self = null;
        Stage stage = Stage.EMPTY;
        long clusterId = 0;
        List<Member> members = List.of();
        boolean founder = false;
        String agreedSeeds = "";
        boolean forceSeen = false;
        List<Fork> forks = new ArrayList<>();
        @Nullable Position end = null;
        long formerId = 0;
        Repair.Step step = Repair.Step.NONE;
        @Nullable KnownSnapshot snapshot = null;
        for (ProtoReader in = new ProtoReader(bytes); in.next(); ) {
            switch (in.field()) {
                case 1 -> self = MemberRecords.decode(in.bytes());
                case 2 -> stage = constant(Stage.values(), in.varint());
                case 3 -> clusterId = in.varint();
                case 4 -> members = MemberRecords.decodeList(in.bytes());
                case 5 -> founder = in.bool();
                case 6 -> agreedSeeds = in.string();
                case 7 -> forceSeen = in.bool();
                case 8 -> forks.add(Fork.decode(in.bytes()));
                case 9 -> end = Fork.decode(in.bytes()).end();
                case 10 -> formerId = in.varint();
                case 11 -> step = constant(Repair.Step.values(), in.varint());
                case 12 -> snapshot = KnownSnapshot.decode(in.bytes());
                default -> in.skip();
            }
        }
        if (self == null || (snapshot == null && (step == Repair.Step.EXPORTED || step == Repair.Step.RESTORE))) {
            throw new MalformedProtoException("the record of the instance is incomplete");
        }
        History history = new History(clusterId, List.copyOf(forks), end, formerId);
        return new Instance(self, stage, history, members, founder, agreedSeeds, forceSeen, new Repair(step, snapshot));
    }

    private static <T> T constant(T[] values, long number) {
        if (number < 0 || number >= values.length) {
            throw new MalformedProtoException("stage " + number + " is unknown");
        }
        return values[(int) number];
    }
}
