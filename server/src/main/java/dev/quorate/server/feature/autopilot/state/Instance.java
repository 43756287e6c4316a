/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot.state;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.model.Member;
import dev.quorate.schema.MemberRecords;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.feature.autopilot.state.Repair.Step;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Lineage.Fork;
import dev.quorate.server.timeline.Position;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The record that binds a member id to a data directory. Instances also send it to each other. Immutable.
 *
 * <pre>
 * stage      cluster id  members           possible repairs
 * EMPTY      0           none              EXPORTED
 * FOUNDING   set         the founders      RESTORE
 * MEMBER     set         any               RESTORE, BUMP
 * REJOINING  set         none              CORRUPT, EXPORT
 * </pre>
 *
 * <p>The constructor refuses all other combinations, so such a record can be neither written nor read.
 *
 * @param self the id, name and peer URLs of this instance
 * @param lineage where the data comes from. The end of the log is stored only with data that is set aside
 * @param members the founders, or the members at the time of the join. A running member reports the current ones
 * @param founder whether the log begins with the entries that add {@code members}
 * @param agreedSeeds the last list of seeds that all seeds have reported; empty if there is none
 * @param forceSeen whether {@code force-new-cluster} was set at the last start, so that it no longer acts
 */
@API(status = API.Status.INTERNAL)
// More than seven components: one per field of the stored record
public record Instance(
        Member self,
        Stage stage,
        Lineage lineage,
        List<Member> members,
        boolean founder,
        String agreedSeeds,
        boolean forceSeen,
        Repair repair) {
    /** The stages on the way into a cluster. The ordinals are stored, so the order must not change. */
    public enum Stage {
        /** The instance belongs to no cluster. */
        EMPTY,
        /** The instance has stored a new cluster, and waits until the other founders have stored it too. */
        FOUNDING,
        /** The instance may run Raft. */
        MEMBER,
        /** The instance has given up its member id, and asks to join with a new one. It still has its old data. */
        REJOINING
    }

    public Instance {
        boolean applies = stage == Stage.EMPTY || stage == Stage.REJOINING;
        boolean listed = members.stream().anyMatch(member -> member.id() == self.id());
        require(self.id() != 0, "it has no member id");
        require((stage == Stage.EMPTY) == (lineage.clusterId() == 0), "its cluster id contradicts its stage");
        require(!applies || members.isEmpty(), "it lists members before it has joined them");
        require(listed || (stage != Stage.FOUNDING && !founder), "it is a founder, but not among the founders");
        require(lineage.formerId() == 0 || stage == Stage.REJOINING, "it has a former id, but does not rejoin");
        require(allows(stage, repair.step()), "its repair contradicts its stage");
        require(
                repair.former().isEmpty() || decode(repair.former(), true).stage == Stage.MEMBER,
                "its former record is not that of a member");
        require(repair.step() != Step.BUMP || !lineage.forks().isEmpty(), "it is being recovered, but has no fork");
    }

    private static boolean allows(Stage stage, Step step) {
        return switch (step) {
            case NONE -> true;
            case EXPORTED -> stage == Stage.EMPTY;
            case RESTORE -> stage == Stage.FOUNDING || stage == Stage.MEMBER;
            case BUMP -> stage == Stage.MEMBER;
            case CORRUPT, EXPORT -> stage == Stage.REJOINING;
        };
    }

    private static void require(boolean holds, String violation) {
        if (!holds) {
            throw new IllegalArgumentException("the record of the instance is invalid: " + violation);
        }
    }

    /** Returns the record of an instance that has just drawn a new member id. */
    public static Instance withNewId(Member self, Lineage lineage, Repair repair) {
        Stage stage = lineage.clusterId() == 0 ? Stage.EMPTY : Stage.REJOINING;
        return new Instance(self, stage, lineage.endingAt(null), List.of(), false, "", false, repair);
    }

    public String name() {
        return self.name();
    }

    public long id() {
        return self.id();
    }

    public long clusterId() {
        return lineage.clusterId();
    }

    /** Returns whether the instance has, or has had, the log of a cluster. */
    public boolean hasData() {
        return stage == Stage.MEMBER || stage == Stage.REJOINING;
    }

    /** Returns whether the data of the instance has failed a checksum. */
    public boolean isMarkedCorrupt() {
        return repair.step() == Step.CORRUPT;
    }

    /** Returns the record from before the data was marked as corrupt; null if the instance cannot return to one. */
    public @Nullable Instance former() {
        return repair.former().isEmpty() ? null : decode(repair.former());
    }

    public boolean isSeedOf(InitialCluster seeds) {
        return seeds.members().containsKey(name());
    }

    /** Returns whether the instance lists itself as a voter. */
    public boolean votes() {
        return members.stream().anyMatch(member -> member.id() == id() && !member.learner());
    }

    public boolean lists(long id) {
        return members.stream().anyMatch(member -> member.id() == id);
    }

    public Instance in(Stage next, Lineage data, List<Member> known, boolean founds, Repair due) {
        return new Instance(self, next, data, known, founds, agreedSeeds, forceSeen, due);
    }

    public Instance with(Repair next) {
        return in(stage, lineage, members, founder, next);
    }

    public Instance with(Lineage data) {
        return in(stage, data, members, founder, repair);
    }

    public Instance withSelf(Member next) {
        return new Instance(next, stage, lineage, members, founder, agreedSeeds, forceSeen, repair);
    }

    public Instance withAgreedSeeds(String next) {
        return new Instance(self, stage, lineage, members, founder, next, forceSeen, repair);
    }

    public Instance withForceSeen(boolean next) {
        return new Instance(self, stage, lineage, members, founder, agreedSeeds, next, repair);
    }

    public Bytes encode() {
        ProtoWriter out = new ProtoWriter()
                .bytes(1, MemberRecords.encode(self))
                .varint(2, stage.ordinal())
                .varint(3, clusterId())
                .bytes(4, MemberRecords.encodeAll(members))
                .bool(5, founder)
                .string(6, agreedSeeds)
                .bool(7, forceSeen)
                .varint(10, lineage.formerId())
                .varint(11, repair.step().ordinal())
                .bytes(
                        12,
                        repair.snapshot() == null ? Bytes.EMPTY : repair.file().encode());
        lineage.forks().forEach(fork -> out.bytesAlways(8, fork.encode()));
        out.bytes(13, repair.former());
        if (lineage.end() != null) {
            out.bytesAlways(9, new Fork(0, 0, lineage.end()).encode());
        }
        return out.toBytes();
    }

    /** Returns null if the bytes are no record. */
    public static @Nullable Instance tryDecode(Bytes bytes) {
        try {
            return decode(bytes);
        } catch (RuntimeException e) {
            return null;
        }
    }

    /** Throws an unchecked exception if the bytes are no record. */
    public static Instance decode(Bytes bytes) {
        return decode(bytes, false);
    }

    private static Instance decode(Bytes bytes, boolean nested) {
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
        Bytes former = Bytes.EMPTY;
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
                case 13 -> former = in.bytes();
                default -> in.skip();
            }
        }
        if (self == null) {
            throw new MalformedProtoException("the record of the instance is incomplete");
        } else if (nested && !former.isEmpty()) {
            throw new MalformedProtoException("the former record has a former record");
        }
        Repair repair = new Repair(step, snapshot, former);
        Lineage lineage = new Lineage(clusterId, List.copyOf(forks), end, formerId);
        return new Instance(self, stage, lineage, members, founder, agreedSeeds, forceSeen, repair);
    }

    private static <T> T constant(T[] values, long number) {
        if (number < 0 || number >= values.length) {
            throw new MalformedProtoException("stage " + number + " is unknown");
        }
        return values[(int) number];
    }
}
