/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.member.digest.Verdict;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.io.TimelineExchange;
import dev.quorate.server.timeline.io.TimelineFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Three members of the {@link BackupModel} with one log. Each new log is a new object. */
final class ModelCluster {
    final BackupModel world;
    final int site; // decides the peer URLs
    final String token;
    final long clusterId;
    final List<Node> nodes = new ArrayList<>();
    final List<Long> removed = new ArrayList<>();
    final Map<ModelCluster, Long> ancestors = new HashMap<>(); // with the last index that this log has of each
    int retention;
    int leader;
    long term = 1;
    long index = 3;
    long revision = 1;
    boolean corrupt;

    ModelCluster(BackupModel world, int site, String token, long clusterId) {
        this.world = world;
        this.site = site;
        this.token = token;
        this.clusterId = clusterId;
        retention = 1 + world.random.nextInt(3);
    }

    static List<String> urlsOf(int site) {
        return List.of(url(site, 0), url(site, 1), url(site, 2));
    }

    private static String url(int site, int number) {
        return "http://m" + number + ".site" + site + ".invalid:2380";
    }

    Node leader() {
        return nodes.get(leader);
    }

    List<Long> ids() {
        return nodes.stream().map(Node::memberId).toList();
    }

    Position position() {
        return new Position(term, index);
    }

    void descendFrom(ModelCluster parent, long fork) {
        ancestors.putAll(parent.ancestors);
        ancestors.put(parent, fork);
    }

    /** Returns the snapshot of the store. Its last line tells it from all others. */
    String text() {
        Map<Long, String> members = new HashMap<>();
        nodes.forEach(node -> members.put(node.id, url(site, node.number)));
        return TextSnapshots.rows(members, removed, revision, position(), corrupt) + world.nextSerial() + " good";
    }

    /** Puts a member with an empty data directory, or with a copy of another one, at a place of the cluster. */
    Node place(int number, long id, @Nullable Node original) throws IOException {
        Node node = new Node(number, id, Files.createDirectory(world.work.resolve("data-" + world.nextSerial())));
        if (original != null && Files.exists(original.data.resolve("history"))) {
            Files.copy(original.data.resolve("history"), node.data.resolve("history"));
        }
        if (number < nodes.size()) {
            nodes.set(number, node);
        } else {
            nodes.add(node);
        }
        return node;
    }

    /** One member, with the real schedule. */
    final class Node implements BackedUpCluster, Clock, PeerCalls {
        final int number;
        final long id;
        final Path data;
        boolean down;
        long clockErrorMillis;
        private @Nullable BackupSchedule schedule;
        private final Map<String, Handler> handlers = new HashMap<>();

        Node(int number, long id, Path data) {
            this.number = number;
            this.id = id;
            this.data = data;
        }

        ModelVolume volume() {
            return world.volumeOf(number);
        }

        BackupSchedule schedule() {
            return Objects.requireNonNull(schedule);
        }

        void start() {
            TimelineFile history = new TimelineFile(data);
            history.open(clusterId, token, List.of(url(site, number)), position());
            MemberConfig config = MemberConfig.DEFAULTS
                    .with(Flags.BACKUP_DIR, Optional.of(volume().folder))
                    .with(Flags.BACKUP_INTERVAL, BackupModel.INTERVAL)
                    .with(Flags.BACKUP_RETENTION, retention);
            TimelineExchange exchange =
                    new TimelineExchange(history, this, this, Runnable::run, world.random::nextLong);
            schedule = new BackupSchedule(
                    new BackupHost(config, this, exchange, this, Metrics.NONE, Runnable::run, 0),
                    volume(),
                    Timelines.NO_LOG);
            down = false;
        }

        @Override
        public long memberId() {
            return id;
        }

        @Override
        public long clusterId() {
            return clusterId;
        }

        @Override
        public List<Verdict> verdicts() {
            return List.of();
        }

        @Override
        public Set<Long> lifts() {
            return Set.of();
        }

        @Override
        public long snapshotIndex() {
            return 0;
        }

        @Override
        public int removals() {
            return (int) removed.stream().distinct().count();
        }

        @Override
        public boolean hasCorruptAlarm() {
            return false;
        }

        @Override
        public Lineage lineage() {
            return Lineage.of(clusterId);
        }

        @Override
        public long leaderId() {
            return leader().id;
        }

        @Override
        public Position catchUp() {
            return ModelCluster.this.position();
        }

        @Override
        public BackupOwner owner() {
            return BackupOwner.of(token, urlsOf(site));
        }

        @Override
        public List<Long> otherMembers() {
            return ids().stream().filter(other -> other != id).toList();
        }

        @Override
        public SnapshotStream snapshot() {
            Iterator<SnapshotResponse> chunks =
                    List.of(new SnapshotResponse(0, Bytes.utf8(text()), "")).iterator();
            return new SnapshotStream() {
                @Override
                public @Nullable SnapshotResponse next() {
                    return chunks.hasNext() ? chunks.next() : null;
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public long monotonicNanos() {
            return world.elapsedMillis * 1_000_000;
        }

        @Override
        public long wallMillis() {
            return BackupModel.START + world.elapsedMillis + clockErrorMillis;
        }

        @Override
        public CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos) {
            Node peer = nodes.get(ids().indexOf(memberId));
            return peer.down
                    ? CompletableFuture.failedFuture(
                            new PeerCallException(PeerCallException.Reason.UNREACHABLE, "down"))
                    : Objects.requireNonNull(peer.handlers.get(name)).answer(request);
        }

        @Override
        public void handle(String name, Handler next) {
            handlers.put(name, next);
        }
    }
}
