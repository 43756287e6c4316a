/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.server.node.Position;
import dev.quorate.server.node.SurvivorLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Origin and extent of the data of an instance. Immutable.
 *
 * <p>A forced recovery continues the log of one survivor under a new cluster id, and records the place as a fork. Only
 * one without the autopilot keeps the cluster id.
 *
 * @param clusterId 0 if the instance has never belonged to a cluster
 * @param forks the forced recoveries that led to this history, the oldest first
 * @param end last entry in the log of the instance; null if it is not known
 * @param formerId member id of the log, once the instance has given it up; otherwise, or if it is not known, 0
 */
@API(status = API.Status.INTERNAL)
public record History(
        long clusterId, List<Fork> forks, @Nullable Position end, long formerId) {
    /**
     * What a survivor has kept of a history.
     *
     * @param clusterId of the history that it has left
     * @param commitIndex the entries up to here were known to be committed
     * @param lastRevision at the commit index, if the revision was raised afterwards; otherwise 0
     * @param nextRevision to which it was raised at least; otherwise 0
     */
    record Fork(long clusterId, long commitIndex, Position end, long lastRevision, long nextRevision) {
        Fork(long clusterId, long commitIndex, Position end) {
            this(clusterId, commitIndex, end, 0, 0);
        }

        /**
         * Returns whether each entry of a log that can have been acknowledged was kept. Beyond the commit index, only
         * an equal term proves that two logs match.
         */
        boolean covers(Position other) {
            return other.index() <= commitIndex || (other.term() == end.term() && other.index() <= end.index());
        }

        /** Encodes a fork, or the end of a log. */
        Bytes encode() {
            return new ProtoWriter()
                    .varint(1, clusterId)
                    .varint(2, commitIndex)
                    .varint(3, end.term())
                    .varint(4, end.index())
                    .varint(5, lastRevision)
                    .varint(6, nextRevision)
                    .toBytes();
        }

        static Fork decode(Bytes bytes) {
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

    static History of(long clusterId) {
        return new History(clusterId, List.of(), null, 0);
    }

    History endingAt(@Nullable Position position) {
        return new History(clusterId, forks, position, formerId);
    }

    History leftBy(long memberId) {
        return new History(clusterId, forks, end, memberId);
    }

    /** Returns the history that continues a log after one of its entries. */
    History forkedAt(SurvivorLog log, long index, long nextClusterId) {
        Fork fork = new Fork(log.clusterId(), log.commitIndex(), Position.of(log, index));
        return new History(
                nextClusterId, Stream.concat(forks.stream(), Stream.of(fork)).toList(), null, 0);
    }

    /** Notes in the last fork which revisions are skipped, unless an earlier attempt has. */
    History skipping(long lastRevision, long nextRevision) {
        List<Fork> all = new ArrayList<>(forks);
        Fork last = forks.isEmpty() ? null : forks.get(forks.size() - 1);
        if (last != null && last.nextRevision == 0) {
            all.set(all.size() - 1, new Fork(last.clusterId, last.commitIndex, last.end, lastRevision, nextRevision));
        }
        return new History(clusterId, List.copyOf(all), end, formerId);
    }

    /** Returns whether a recovery has skipped a revision, so that data of that revision has lost writes. */
    public boolean hasSkipped(long revision) {
        return forks.stream().anyMatch(fork -> fork.lastRevision < revision && revision < fork.nextRevision);
    }

    /** Returns the fork at which this history has left an older one; empty if it does not descend from that. */
    Optional<Fork> forkFrom(History older) {
        return forks.stream()
                .filter(fork -> fork.clusterId == older.clusterId && !older.forks.contains(fork))
                .findFirst();
    }

    /** Returns whether this history is known to have all acknowledged writes of other data. */
    boolean contains(History other) {
        return forkFrom(other)
                .map(fork -> other.end != null && fork.covers(other.end))
                .orElse(clusterId == other.clusterId && other.forkFrom(this).isEmpty());
    }

    /** Returns whether two histories began as one cluster. */
    boolean isRelatedTo(History other) {
        return clusterIds().anyMatch(id -> other.clusterIds().anyMatch(id::equals));
    }

    private Stream<Long> clusterIds() {
        return Stream.concat(Stream.of(clusterId), forks.stream().map(Fork::clusterId));
    }
}
