/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.timeline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Says which cluster the data of an instance comes from, and how far its log goes. Immutable.
 *
 * <p>A forced recovery continues the log of one survivor under a new cluster id, and records that point as a fork. A
 * forced recovery without the autopilot records a fork too, but keeps the cluster id.
 *
 * @param clusterId 0 if the instance has never belonged to a cluster
 * @param forks the forced recoveries that led to this lineage, the oldest first
 * @param end last entry in the log of the instance; null if it is not known
 * @param formerId the member id under which the log was written, after the instance has given that id up; otherwise 0
 */
@API(status = API.Status.INTERNAL)
public record Lineage(
        long clusterId, List<Fork> forks, @Nullable Position end, long formerId) {
    /**
     * The point in the old cluster's log at which a forced recovery has branched off.
     *
     * @param clusterId the cluster id before the recovery
     * @param commitIndex the entries up to here were known to be committed
     * @param end the last entry of the survivor's log
     * @param lastRevision the revision at the commit index; 0 if the recovery has not raised the revision
     * @param nextRevision the recovery has raised the revision at least to this one; 0 if it has not
     */
    public record Fork(long clusterId, long commitIndex, Position end, long lastRevision, long nextRevision) {
        public Fork(long clusterId, long commitIndex, Position end) {
            this(clusterId, commitIndex, end, 0, 0);
        }

        /**
         * Returns whether the recovery has kept all acknowledged writes of a log that ends at a position. Beyond the
         * commit index, only an equal term proves that two logs match.
         */
        boolean covers(Position other) {
            return other.index() <= commitIndex || (other.term() == end.term() && other.index() <= end.index());
        }

        /**
         * Encodes this fork. {@link Lineage#end} is stored in the same format, as a fork with only the position set.
         */
        public Bytes encode() {
            return new ProtoWriter()
                    .varint(1, clusterId)
                    .varint(2, commitIndex)
                    .varint(3, end.term())
                    .varint(4, end.index())
                    .varint(5, lastRevision)
                    .varint(6, nextRevision)
                    .toBytes();
        }

        public static Fork decode(Bytes bytes) {
            long[] fields = new long[7];
            for (ProtoReader in = new ProtoReader(bytes); in.next(); ) {
                if (in.field() < fields.length) {
                    fields[in.field()] = in.varint();
                } else {
                    in.skip();
                }
            }
            return new Fork(fields[1], fields[2], new Position(fields[3], fields[4]), fields[5], fields[6]);
        }
    }

    public static Lineage of(long clusterId) {
        return new Lineage(clusterId, List.of(), null, 0);
    }

    public Lineage endingAt(@Nullable Position position) {
        return new Lineage(clusterId, forks, position, formerId);
    }

    public Lineage leftBy(long memberId) {
        return new Lineage(clusterId, forks, end, memberId);
    }

    /** The lineage and the timeline state of a log after a forced recovery. */
    public record Forked(Lineage lineage, Ancestry ancestry) {}

    /** Continues a log by a forced recovery. This is the only way to add a fork, so the timeline always ends too. */
    public Forked fork(TimelineState timeline, Fork fork, long nextClusterId) {
        List<Fork> all = Stream.concat(forks.stream(), Stream.of(fork)).toList();
        return new Forked(new Lineage(nextClusterId, all, null, 0), timeline.forkAt(fork.end));
    }

    /** Notes in the last fork which revisions the recovery skips. A repeated attempt keeps the first note. */
    public Lineage skipping(long lastRevision, long nextRevision) {
        List<Fork> all = new ArrayList<>(forks);
        Fork last = forks.isEmpty() ? null : forks.getLast();
        if (last != null && last.nextRevision == 0) {
            all.set(all.size() - 1, new Fork(last.clusterId, last.commitIndex, last.end, lastRevision, nextRevision));
        }
        return new Lineage(clusterId, List.copyOf(all), end, formerId);
    }

    /**
     * Returns whether a recovery has skipped a revision. A backup of the old cluster at such a revision has writes that
     * the recovery has lost.
     */
    public boolean hasSkipped(long revision) {
        return forks.stream().anyMatch(fork -> fork.lastRevision < revision && revision < fork.nextRevision);
    }

    /**
     * Returns the fork at which this lineage has branched off an older one; empty if it does not descend from that one.
     */
    public Optional<Fork> forkFrom(Lineage older) {
        return forks.stream()
                .filter(fork -> fork.clusterId == older.clusterId && !older.forks.contains(fork))
                .findFirst();
    }

    /** Returns whether this lineage is known to have all acknowledged writes of other data. */
    public boolean contains(Lineage other) {
        return forkFrom(other)
                .map(fork -> other.end != null && fork.covers(other.end))
                .orElse(clusterId == other.clusterId && other.forkFrom(this).isEmpty());
    }

    /** Returns whether two lineages began as one cluster. */
    public boolean isRelatedTo(Lineage other) {
        return clusterIds().anyMatch(id -> other.clusterIds().anyMatch(id::equals));
    }

    private Stream<Long> clusterIds() {
        return Stream.concat(Stream.of(clusterId), forks.stream().map(Fork::clusterId));
    }
}
