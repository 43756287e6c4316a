/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared;

import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.log.shared.log.LogOptions;
import dev.quorate.log.shared.log.SharedConsensus;
import dev.quorate.log.shared.log.Spool;
import dev.quorate.member.app.Member;
import dev.quorate.member.replication.RequestIds;
import dev.quorate.member.replication.Roster;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.LogKind;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.Random;
import dev.quorate.raft.spi.SharedLog;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** A member on a shared log. It starts no thread, so that the server and the simulation assemble it alike. */
@API(status = API.Status.INTERNAL)
public record SharedMember(Member member, SharedConsensus log) {
    /**
     * The adapters of the member. The caller closes them.
     *
     * @param engine is empty
     * @param log is open
     * @param loop one thread, for the timers and the deferred steps of the log
     * @param spoolFolder takes a downloaded snapshot; null to keep that in memory
     */
    public record Ports(
            Environment environment,
            StorageEngine engine,
            SharedLog log,
            ScheduledExecutorService loop,
            Random random,
            @Nullable Path spoolFolder) {}

    /** Returns a member whose services wait until its log is started. */
    public static SharedMember assemble(MemberSettings settings, Ports ports, LogOptions options) {
        if (settings.log() != LogKind.DATABASE) {
            throw new IllegalArgumentException("the settings are those of a Raft member");
        }
        Environment environment = ports.environment();
        // An instance receives no snapshots from peers, so the folder for them is never created.
        Member member =
                Member.restore(ports.engine(), ReceivedSnapshots.temporary(Path.of(""), null), settings, environment);
        Path folder = ports.spoolFolder();
        Spool spool = folder == null
                ? new Spools.InMemory(new ArrayDeque<>())
                : new Spools.InFile(folder.resolve("snapshot.part"));
        MemberReplica replica = new MemberReplica(member, environment);
        SharedConsensus log = new SharedConsensus(
                settings.memberId(),
                new SharedConsensus.Ports(
                        ports.log(),
                        replica,
                        spool,
                        member.consensusListener(),
                        ports.loop(),
                        environment.clock(),
                        ports.random()),
                options,
                environment.memory().share(MemoryBudget.Use.ENTRIES),
                TimeUnit.MILLISECONDS.toNanos(settings.requestTimeoutMillis()));
        member.join(
                log,
                new RequestIds(ports.random()),
                new Instances(member.membership(), settings.memberId(), log, replica),
                replication -> new LoggedLeases(member.state().lessor(), replication, environment.clock()));
        environment.problems().watch(log::problems);
        return new SharedMember(member, log);
    }

    /** Returns the snapshot of a replica that has these rows, and has applied no entry. */
    public static InputStream replicaOf(InputStream rows) {
        return MemberReplica.content(new ProtoWriter(), 0, new LeaseAges(), rows);
    }

    /** No instance calls another, so that a clone of the database cannot reach the original's instances. */
    private record Instances(Membership membership, long self, SharedConsensus log, MemberReplica replica)
            implements Roster {
        @Override
        public boolean holdsLastCopy() {
            // The contact is refreshed only by a timer. An instance that reports a leader again gives ordinary tokens.
            return lacksDatabase() && log.status().leaderId() == 0 && !replica.isSetBack();
        }

        @Override
        public boolean lacksDatabase() {
            return !log.contact().up();
        }

        @Override
        public boolean isSetBack() {
            return replica.isSetBack();
        }

        /** A replay passes the original's rows before it reaches the identity of a copy. */
        @Override
        public boolean isListed(long id) {
            return id == self || (!replica.isSetBack() && log.hasWritten(id));
        }

        @Override
        public List<dev.quorate.api.model.Member> callable() {
            return membership.members().stream().filter(one -> one.id() == self).toList();
        }

        @Override
        public CompletableFuture<Long> discardHistory() {
            return log.discardHistory();
        }

        @Override
        public <T> CompletableFuture<T> administer(Supplier<CompletableFuture<T>> change) {
            return CompletableFuture.failedFuture(
                    new EtcdException(
                            StatusCode.FAILED_PRECONDITION,
                            "the log is in a database, so there is no cluster to administer: instances join when they start, and leave when they stop"));
        }
    }
}
