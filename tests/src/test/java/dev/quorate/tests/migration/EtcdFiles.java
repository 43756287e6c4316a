/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static java.util.Objects.requireNonNull;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.AuthCommand;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import dev.quorate.schema.LeaseRecord;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.RevisionKeys;
import dev.quorate.schema.RoleRecord;
import dev.quorate.schema.UserRecord;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.tests.migration.V2History.Node;
import dev.quorate.tests.migration.V2History.State;
import dev.quorate.tests.migration.V2History.Step;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Writes the files that the members of a cluster of etcd 3.4 have after a history. Member n has the id n + 1. */
record EtcdFiles(List<Member> members) {
    static final long CLUSTER_ID = 0xC1;

    private static final long LEASE_SECONDS = 3600;

    /**
     * Progress of a member, in steps of its history.
     *
     * @param secondTerm steps before the entries of a second leader
     */
    record Progress(int snapshot, int applied, int committed, int secondTerm) {
        /** A member that has all steps only in its log. */
        static Progress inLog(V2History history) {
            return new Progress(0, 0, history.steps().size(), Integer.MAX_VALUE);
        }

        /** A member that has all steps in its snapshot and its store. */
        static Progress inSnapshot(V2History history) {
            int all = history.steps().size();
            return new Progress(all, all, all, Integer.MAX_VALUE);
        }
    }

    static EtcdFiles of(List<String> peerUrls) {
        return new EtcdFiles(IntStream.range(0, peerUrls.size())
                .mapToObj(i -> new Member(i + 1, "m" + i, List.of(peerUrls.get(i)), List.of(), false))
                .toList());
    }

    static EtcdFiles single() {
        return of(List.of("http://localhost:2380"));
    }

    void write(Path data, int member, V2History history, Progress progress, Bytes... laterEntries) throws IOException {
        Path snap = Files.createDirectories(data.resolve("member/snap"));
        Path wal = Files.createDirectories(data.resolve("member/wal"));
        List<Entry> entries = new ArrayList<>();
        for (Member each : members) {
            ConfChange change = new ConfChange(0, ConfChange.Type.ADD_NODE, each.id(), MemberRecords.encode(each));
            entries.add(new Entry(1, entries.size() + 1L, EntryType.CONF_CHANGE, change.encode()));
        }
        for (Bytes request : Stream.concat(history.steps().stream().map(EtcdFiles::encode), Stream.of(laterEntries))
                .toList()) {
            long term = entries.size() - members.size() < progress.secondTerm() ? 2 : 3;
            entries.add(new Entry(term, entries.size() + 1L, EntryType.NORMAL, request));
        }
        Bytes store = Bytes.utf8(json(history.prefix(progress.snapshot()).state()));
        WalOptions options =
                new WalOptions(wal, snap, 64 << 10, WalOptions.Retention.ALL, false, () -> store, Wal.Observer.NONE);
        try (Wal log = Wal.create(options, member + 1, CLUSTER_ID)) {
            long term = entries.getLast().term();
            log.append(entries, new HardState(term, 0, members.size() + (long) progress.committed()));
            if (progress.snapshot() > 0) {
                Entry last = entries.get(members.size() + progress.snapshot() - 1);
                log.snapshot(new SnapshotMark(last.index(), last.term(), ConfState.EMPTY)); // etcd 3.5 adds members
            }
        }
        try (Stream<Path> files = Files.list(wal)) {
            for (Path file : files.toList()) { // etcd writes no padding with this mark
                String content = Files.readString(file, StandardCharsets.ISO_8859_1);
                Files.writeString(file, content.replace("quorate\0", "\0".repeat(8)), StandardCharsets.ISO_8859_1);
            }
        }
        writeDatabase(snap, history.prefix(progress.applied()).state(), members.size() + (long) progress.applied());
    }

    private void writeDatabase(Path folder, State state, long index) {
        WriteBatch batch = new WriteBatch();
        state.rows.forEach((revision, record) -> batch.put(Buckets.KEY, revision, record));
        for (long id : state.leases) {
            batch.put(Buckets.LEASE, LeaseRecord.key(id), new LeaseRecord(id, LEASE_SECONDS, 0).encode());
        }
        state.users.stream()
                .map(Bytes::utf8)
                .forEach(name -> batch.put(
                        Buckets.AUTH_USERS, name, new UserRecord(name, Bytes.EMPTY, List.of(), null).encode()));
        state.roles.stream()
                .map(Bytes::utf8)
                .forEach(name -> batch.put(Buckets.AUTH_ROLES, name, new RoleRecord(name, List.of()).encode()));
        members.forEach(each -> batch.put(Buckets.MEMBERS, MemberRecords.key(each.id()), MemberRecords.encode(each)));
        if (state.compacted > 0) {
            batch.put(Buckets.META, Buckets.SCHEDULED_COMPACT_REVISION, RevisionKeys.of(state.compacted, 0));
        }
        batch.put(Buckets.META, Buckets.CONSISTENT_INDEX, Buckets.longBytes(index));
        try (StorageEngine engine = StorageEngines.named("bbolt").open(folder, Buckets.ALL)) {
            engine.write(batch, index);
        }
    }

    private static Bytes encode(Step step) {
        String path = "/1" + step.key();
        long time = V2History.EXPIRY_NANOS + step.number() * 1_000_000_000;
        long expiry = step.number() == 0 ? 0 : time;
        Bytes key = Bytes.utf8(step.key());
        PutRequest put = PutRequest.of(key, Bytes.utf8(step.value()));
        return switch (step.kind()) {
            case SET -> v2("PUT", path, step.value()).varint(9, expiry).toBytes();
            case DELETE -> v2("DELETE", path, "").bool(12, true).toBytes();
            case MAKE_DIRECTORY -> v2("PUT", path, "").bool(5, true).toBytes();
            case DIRECTORY_TTL ->
                v2("PUT", path, "")
                        .bool(5, true)
                        .bool(8, true)
                        .varint(9, expiry)
                        .toBytes();
            case EXPIRE -> v2("SYNC", "", "").varint(15, time).toBytes();
            case PUT -> v3(new Command.Put(put.withLease(step.number())));
            case REMOVE -> v3(new Command.DeleteRange(DeleteRangeRequest.of(KeyRange.single(key))));
            case TXN -> {
                PutRequest second = PutRequest.of(Bytes.utf8(step.key() + "-too"), put.value());
                yield v3(new Command.Txn(new TxnRequest(List.of(), List.of(put, second), List.of())));
            }
            case GRANT -> v3(new Command.LeaseGrant(new LeaseGrantRequest(LEASE_SECONDS, step.number())));
            case REVOKE -> v3(new Command.LeaseRevoke(step.number()));
            case COMPACT -> v3(new Command.Compaction(new CompactionRequest(step.number(), false)));
            case ROLE -> v3(new AuthCommand.RoleAdd(key));
            case USER -> v3(new AuthCommand.UserAdd(key, Bytes.EMPTY, null, Bytes.EMPTY));
        };
    }

    /** Returns a writer with the first fields of {@code etcdserverpb.Request}. */
    static ProtoWriter v2(String method, String path, String value) {
        return new ProtoWriter().varint(1, 7).string(2, method).string(3, path).string(4, value);
    }

    static Bytes v3(Command<?> command) {
        return Commands.encode(CommandHeader.of(7), command);
    }

    private String json(State state) {
        TreeMap<String, Node> tree = new TreeMap<>();
        for (String directory : List.of("", "/0", "/0/members", "/1")) {
            tree.put(directory, new Node(null, 0, 0));
        }
        for (Member each : members) {
            String peers = "{\\\"peerURLs\\\":[\\\"" + each.peerUrls().get(0) + "\\\"]}";
            tree.put("/0/members/" + each.id(), new Node(null, 0, 0));
            tree.put("/0/members/" + each.id() + "/raftAttributes", new Node(peers, 0, 0));
        }
        state.nodes.forEach((path, node) -> tree.put("/1" + path, node));
        return "{\"Root\":" + json(tree, "") + ",\"CurrentIndex\":" + (members.size() + state.changes) + "}";
    }

    private String json(TreeMap<String, Node> tree, String path) {
        Node node = requireNonNull(tree.get(path));
        long index = members.size() + node.index();
        String expiry = node.expiry() == 0
                ? "0001-01-01T00:00:00Z"
                : Instant.ofEpochSecond(node.expiry(), V2History.EXPIRY_NANOS).toString();
        String children = tree.keySet().stream()
                .filter(other -> other.startsWith(path + "/") && other.lastIndexOf('/') == path.length())
                .map(child -> "\"" + child.substring(path.length() + 1) + "\":" + json(tree, child))
                .collect(Collectors.joining(",", "{", "}"));
        return "{\"Path\":\"" + path + "\",\"CreatedIndex\":" + index + ",\"ModifiedIndex\":" + index
                + ",\"ExpireTime\":\"" + expiry + "\",\"Value\":\"" + (node.value() == null ? "" : node.value())
                + "\",\"Children\":" + (node.value() == null ? children : "null") + "}";
    }
}
