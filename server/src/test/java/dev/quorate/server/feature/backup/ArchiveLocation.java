/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.Checksums;
import dev.quorate.api.snapshot.ObjectStore;
import dev.quorate.api.snapshot.ObjectStore.Content;
import dev.quorate.api.text.FailureText;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.store.BackupBucket;
import dev.quorate.server.feature.backup.store.BackupFolder;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.feature.backup.store.BackupStore;
import dev.quorate.server.feature.backup.store.BackupStore.FullException;
import dev.quorate.server.timeline.TimelineId;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A bucket or a real folder of the {@link ArchiveModel}, its faults, and what is true of its objects. */
final class ArchiveLocation {
    enum Fault {
        NONE,
        /** Some requests fail or hang, also between two pages. A failed upload may arrive, also late or twice. */
        FLAKY,
        DOWN,
        READ_ONLY,
        SLOW,
        IMMUTABLE,
        FULL,
        /** These two last until the model ends them. */
        UPLOADS_HANG,
        BACKUPS_HANG
    }

    /**
     * An object.
     *
     * @param history 0 for a backup, since only its record tells
     * @param first the first index of a segment; otherwise 0
     * @param last the last index of a segment, or that of the backup of a record
     */
    record Stored(String name, ArchiveLog log, long history, long first, long last, long millis) {
        boolean isSegment() {
            return first != 0;
        }

        boolean isTimelineRecord() {
            return BackupName.timelineOf(name) != null;
        }

        String backup() {
            return BackupName.withoutRecord(name);
        }
    }

    private record Late(long dueMillis, String name, ArchiveLog log, Bytes bytes) {}

    final NavigableMap<String, Stored> stored = new TreeMap<>();
    final Set<String> damaged = new HashSet<>(); // truncated or altered
    final Set<String> archived = new HashSet<>(); // refused for good
    final Set<String> latecomers = new HashSet<>();
    final @Nullable Path folder;
    BiConsumer<ArchiveMember, Stored> beforeDeletion = (member, object) -> {};
    Fault fault = Fault.NONE;
    int capacity; // objects, while it is full
    private final List<Stored> lost = new ArrayList<>();
    private boolean failsAgain; // the next request, which may ask for the outcome of a failed upload
    private final ArchiveModel world;
    private final MemoryBucket bucket;
    private final List<Late> late = new ArrayList<>();

    /** @param folder null for a bucket */
    ArchiveLocation(ArchiveModel world, @Nullable Path folder) throws IOException {
        this.world = world;
        this.folder = folder == null ? null : Files.createDirectories(folder);
        bucket = new MemoryBucket(2 + world.random.nextInt(30));
    }

    /** Opens the location as an operator does, with all keys and without faults. */
    BackupStore open() {
        return folder == null ? encrypted(bucket, 1) : new BackupFolder(folder, ArchiveModel.FORMAT);
    }

    /** Opens the location for a restore. A bucket throttles some requests, also in the middle of a download. */
    BackupStore openThrottled() {
        if (folder != null) {
            return open();
        }
        return encrypted(
                new MemoryBucket(1) {
                    @Override
                    public Page list(String prefix, String after, String token) throws IOException {
                        throttle(token.isEmpty());
                        return bucket.list(prefix, after, token);
                    }

                    @Override
                    public InputStream get(String name) throws IOException {
                        if (archived.contains(name)) {
                            throw new UnreadableException("the object is in an archive storage class");
                        }
                        return new FilterInputStream(bucket.get(name)) {
                            @Override
                            public int read(byte[] target, int offset, int length) throws IOException {
                                throttle(true);
                                return super.read(target, offset, length);
                            }
                        };
                    }
                },
                1);
    }

    private void throttle(boolean possible) throws IOException {
        if (possible && world.oneIn(40)) {
            throw new ObjectStore.TransientException("please reduce your request rate");
        }
    }

    /** Moves the oldest backup of a bucket to an archive storage class, unless it is the latest. */
    void archiveOldest() {
        List<Stored> all = backups();
        if (folder == null && all.size() > 1 && !world.wrongClocks) {
            List<String> names = List.of(all.get(0).name(), all.get(0).backup());
            archived.addAll(names);
            damaged.addAll(names);
            world.events.add("archived");
        }
    }

    private BackupStore encrypted(ObjectStore objects, int oldestKey) {
        List<Integer> keys = IntStream.iterate(world.key, key -> key >= oldestKey, key -> key - 1)
                .boxed()
                .toList();
        return new BackupBucket(objects, keys.isEmpty() ? null : new MemoryBucket.Keys(keys), world.random::nextLong);
    }

    BackupStore openFor(ArchiveMember member) {
        return folder == null
                ? encrypted(faulty(ObjectStore.class, bucket, member), world.oldestKey)
                : faulty(
                        BackupStore.class,
                        new BackupFolder(folder, ArchiveModel.FORMAT, world.nextSerial(), () -> 0),
                        member);
    }

    private <T> T faulty(Class<T> port, T real, ArchiveMember member) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (method.getName().equals("get") && archived.contains(arguments[0])) {
                throw new ObjectStore.UnreadableException("the object is in an archive storage class");
            }
            switch (method.getName()) {
                case "put" -> {
                    return put(member, real, arguments[0], (Content) arguments[1]);
                }
                case "delete" -> delete(member, (String) arguments[0]);
                case "requireSpace" -> {
                    if (fault == Fault.FULL && stored.size() >= capacity) {
                        member.lackedSpace = true;
                        throw new FullException("not enough space");
                    }
                }
                case "putRecord" -> {
                    String record = (String) arguments[0];
                    ((BackupStore) proxy).delete(record);
                    return put(member, real, List.of(record).iterator(), ((Bytes) arguments[1])::writeTo);
                }
                case "getRecord" -> {
                    try {
                        request(member, false);
                    } catch (IOException e) { // a directory cannot tell its outage from a fault of the file
                        throw new ObjectStore.UnreadableException(FailureText.of(e));
                    }
                }
                case "list", "listArchive", "nextInArchive", "get", "verify", "checksumOf" -> request(member, false);
                default -> {}
            }
            try {
                return method.invoke(real, arguments);
            } catch (InvocationTargetException e) {
                throw Objects.requireNonNull(e.getCause());
            }
        };
        return port.cast(Proxy.newProxyInstance(port.getClassLoader(), new Class<?>[] {port}, handler));
    }

    private void request(ArchiveMember member, boolean upload) throws IOException {
        boolean hangs = fault == Fault.SLOW ? upload || world.oneIn(8) : fault == Fault.FLAKY && world.oneIn(40);
        if (hangs && !member.killed) {
            world.events.add("hung");
            world.turns.pauseUntil(world.nowMillis + 1000L * (1 + world.random.nextInt(fault == Fault.SLOW ? 4 : 30)));
        }
        if (member.killed) {
            throw new Turns.Killed();
        } else if (fault == Fault.DOWN
                || (upload && fault == Fault.READ_ONLY)
                || (fault == Fault.FLAKY && (failsAgain || world.oneIn(upload ? 8 : 25)))) {
            failsAgain = false;
            throw folder == null && fault != Fault.READ_ONLY
                    ? new ObjectStore.TransientException("the service is unavailable")
                    : new IOException("the location is unavailable");
        }
    }

    private void hang(ArchiveMember member, String name) {
        while (!member.killed
                && (fault == Fault.UPLOADS_HANG || (fault == Fault.BACKUPS_HANG && name.startsWith("backup-")))) {
            world.turns.pauseUntil(world.nowMillis + 1000);
        }
    }

    private @Nullable String put(ArchiveMember member, Object real, Object names, Content content) throws IOException {
        ArchiveLog log = member.cluster.log;
        if (real instanceof ObjectStore) {
            hang(member, (String) names);
        }
        if (real instanceof BackupStore local) {
            @SuppressWarnings("unchecked") // the parameter of BackupStore.put
            Iterator<String> wanted = (Iterator<String>) names;
            String first = wanted.next();
            Iterator<String> all = BackupName.millisOf(first) < 0
                    ? List.of(first).iterator()
                    : BackupName.from(BackupName.millisOf(first));
            String name = local.put(all, out -> {
                content.writeTo(out);
                hang(member, first);
                request(member, true);
            });
            note(name, log, read(name));
            if (fault == Fault.FLAKY && world.oneIn(name.endsWith(".record") ? 2 : 10)) {
                failsAgain = world.oneIn(2);
                throw new IOException("cannot sync the folder");
            }
            return name;
        }
        String name = (String) names;
        byte[] bytes = MemoryBucket.bytesOf(content);
        request(member, true);
        int outcome = fault == Fault.FLAKY ? world.random.nextInt(10) : -1; // 0: late; 1: no response; 2: twice
        if (outcome == 0 || outcome == 2) {
            late.add(new Late(world.nowMillis + 1000L * world.random.nextInt(40), name, log, Bytes.wrap(bytes)));
        }
        if (outcome != 0) {
            write(name, bytes);
            note(name, log, bytes);
        }
        if (outcome == 0 || outcome == 1) {
            throw new IOException("the request timed out");
        }
        return null;
    }

    /** Stores the uploads that are due, and returns whether none is left. */
    boolean deliver() throws IOException {
        for (Late upload : List.copyOf(late)) {
            if (upload.dueMillis <= world.nowMillis && late.remove(upload)) {
                write(upload.name, upload.bytes.toArray());
                note(upload.name, upload.log, upload.bytes.toArray());
                latecomers.add(upload.name);
                world.events.add("late");
            }
        }
        return late.isEmpty();
    }

    private void note(String name, ArchiveLog log, byte[] bytes) {
        SegmentName segment = SegmentName.parse(name);
        Stored object = new Stored(name, log, 0, 0, 0, 0);
        if (segment != null) {
            object = new Stored(
                    name, log, segment.timeline().value(), segment.first(), segment.last(), segment.millis());
        } else if (BackupName.timelineOf(name) != null) {
            object = new Stored(
                    name,
                    log,
                    Objects.requireNonNull(BackupName.timelineOf(name)).value(),
                    0,
                    0,
                    0);
        } else if (name.endsWith(".record")) {
            KnownSnapshot known = KnownSnapshot.decode(Checksums.strip(bytes));
            long millis = Objects.requireNonNull(known.origin()).millis();
            object = new Stored(
                    name, log, known.timelineId().value(), 0, known.position().index(), millis);
            world.rules.numbered(Objects.requireNonNull(known.origin()).timeline(), object);
        }
        stored.put(name, object);
        damaged.remove(name);
        world.rules.written(this, object);
    }

    private void delete(ArchiveMember member, String name) throws IOException {
        request(member, false);
        Stored object = stored.get(name);
        if (object != null) {
            if (fault == Fault.IMMUTABLE && (object.isSegment() || world.oneIn(2))) { // older objects are free first
                throw new AccessDeniedException(name);
            }
            beforeDeletion.accept(member, object);
            world.rules.checkDeletion(member, this, object);
            stored.remove(name);
        }
    }

    /** Returns the records whose backups are present. */
    List<Stored> backups() {
        return stored.subMap(".backup", ".c").values().stream()
                .filter(record -> stored.containsKey(record.backup()))
                .toList();
    }

    List<Stored> segments(long history) {
        String prefix = SegmentName.prefix(new TimelineId(history));
        return List.copyOf(stored.subMap(prefix, prefix + "~").values());
    }

    /** Removes, truncates or alters an object, preferably a recent one. */
    void damage() throws IOException {
        boolean segment = !world.oneIn(3);
        List<String> names = stored.values().stream()
                .filter(object -> object.isSegment() == segment)
                .map(Stored::name)
                .toList();
        if (names.isEmpty()) {
            return;
        }
        String name = names.get(names.size() - 1 - world.random.nextInt(Math.min(names.size(), 6)));
        byte[] bytes = read(name);
        int at = world.random.nextInt(1 << 20) % Math.max(1, bytes.length);
        if (world.oneIn(3) || bytes.length == 0) {
            remove(name);
            return;
        }
        bytes[at] ^= 0x10;
        write(name, world.oneIn(2) ? bytes : Arrays.copyOf(bytes, at));
        damaged.add(name);
    }

    void remove(String name) throws IOException {
        write(name, null);
        lost.add(Objects.requireNonNull(stored.remove(name)));
        world.rules.objectLost();
    }

    /** Returns whether a corrupt object is still present, or an object that needs a lost one. */
    boolean isDamaged() {
        return damaged.stream().anyMatch(stored::containsKey) || lost.stream().anyMatch(this::isMissed);
    }

    private boolean isMissed(Stored object) {
        if (stored.containsKey(object.name())) {
            return false;
        } else if (object.isSegment()) {
            return backups().stream()
                    .anyMatch(backup -> backup.history() == object.history() && backup.last() < object.last());
        }
        return stored.containsKey(object.backup())
                || stored.containsKey(BackupName.recordOf(object.name()))
                || stored.values().stream().anyMatch(other -> other.log() == object.log() && isOrphan(other));
    }

    private boolean isOrphan(Stored object) {
        return object.history() != 0
                && backups().stream()
                        .noneMatch(backup -> backup.history() == object.history()
                                && (!object.isSegment() || backup.last() < object.last()));
    }

    /** Returns whether an object of a timeline is present that arrived after its upload had ended. */
    boolean hasLatecomer(LongPredicate history) {
        return latecomers.stream()
                .map(stored::get)
                .anyMatch(object -> object != null && history.test(object.history()));
    }

    byte[] read(String name) throws IOException {
        return folder == null
                ? Objects.requireNonNull(bucket.objects.get(name)).clone()
                : Files.readAllBytes(folder.resolve(name));
    }

    /** Changes an object behind the back of all members. Null removes it. */
    void write(String name, byte @Nullable [] bytes) throws IOException {
        if (bytes == null) {
            archived.remove(name);
            open().delete(name);
        } else if (folder == null) {
            bucket.objects.put(name, bytes);
        } else {
            Files.write(folder.resolve(name), bytes);
        }
    }
}
