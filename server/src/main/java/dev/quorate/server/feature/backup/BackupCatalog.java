/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.Checksums;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.snapshot.ObjectStore.Item;
import dev.quorate.api.snapshot.ObjectStore.UnreadableException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.server.feature.backup.segment.LogLink;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.segment.Segment;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.state.BackupContent;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.state.KnownSnapshot.Kind;
import dev.quorate.server.feature.backup.store.BackupFolder;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.feature.backup.store.BackupStore;
import dev.quorate.server.feature.backup.store.BackupStore.DamagedException;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.SeenBackups;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import dev.quorate.server.timeline.TimelineState;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Reads and writes the records of the backups in a location. All methods block. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class BackupCatalog {

    final BackupStore store;
    final RestoreContext context;
    /** The records of the last listing, by their objects. So a periodic check reads only names. */
    private final Map<Item, Entry> cache = new ConcurrentHashMap<>();

    private final Predicate<KnownSnapshot> outvoted;
    private volatile Set<String> markers = Set.of(); // of the last listing

    /**
     * A backup in a listing.
     *
     * @param known its record; null if it has none, or that cannot be read
     * @param error why its record cannot be read; otherwise empty
     * @param tip the last segment of its timeline, if that is later, and this is the timeline's latest base
     */
    record Entry(
            Item item,
            @Nullable KnownSnapshot known,
            String error,
            @Nullable SegmentName tip) {
        Entry(Item item, @Nullable KnownSnapshot known, String error) {
            this(item, known, error, null);
        }

        /** Returns the state of this backup with the log up to its tip. It must have a record. */
        KnownSnapshot latest() {
            KnownSnapshot own = Objects.requireNonNull(known);
            return tip == null ? own : own.continuedTo(tip);
        }

        /** Returns the timeline of this backup, which must have a record. */
        TimelineId timelineId() {
            return Objects.requireNonNull(known).timelineId();
        }

        boolean isOf(TimelineId timeline) {
            return origin() != null && timelineId().equals(timeline);
        }

        Bytes checksum() {
            return Objects.requireNonNull(known).content().checksum();
        }

        boolean isClean() {
            return origin() != null && !latest().content().corrupt();
        }

        boolean isOutvoted() {
            return known != null && known.isOutvoted();
        }

        /** Returns whether the log archive may continue this backup. */
        boolean isBase() {
            return isClean() && Objects.requireNonNull(origin()).scheduled();
        }

        long index() {
            return Objects.requireNonNull(known).position().index();
        }

        long serial() {
            return Objects.requireNonNull(origin()).timeline().serial();
        }

        LogLink link() {
            return new LogLink(
                    index(),
                    Objects.requireNonNull(known).position().term(),
                    Objects.requireNonNull(origin()).entryHash());
        }

        LogMark mark() {
            return new LogMark(
                    index(),
                    Objects.requireNonNull(known).revision(),
                    Objects.requireNonNull(origin()).millis());
        }

        String name() {
            return item.name();
        }

        @Nullable
        BackupOrigin origin() {
            return known == null ? null : known.origin();
        }

        boolean lacksRecord() {
            return known == null && error.isEmpty();
        }
    }

    public BackupCatalog(BackupStore store) {
        this(store, RestoreContext.DIRECT);
    }

    BackupCatalog(BackupStore store, RestoreContext context) {
        this(store, context, backup -> false);
    }

    /** @param outvoted tells which backups an outvoted member has written, in addition to those with a marker */
    BackupCatalog(BackupStore store, RestoreContext context, Predicate<KnownSnapshot> outvoted) {
        this.outvoted = outvoted;
        this.context = context;
        this.store = store;
    }

    /** Returns the backups, the latest name first, with the tips of their timelines. Reads only names and records. */
    List<Entry> list() throws IOException {
        List<Entry> backups = new ArrayList<>(listWithoutLog());
        for (TimelineId timeline : backups.stream()
                .filter(Entry::isBase)
                .map(Entry::timelineId)
                .distinct()
                .toList()) {
            Entry base = basesOf(backups, timeline).get(0);
            List<SegmentName> log = log(timeline, base.index());
            if (!log.isEmpty()) {
                backups.set(backups.indexOf(base), new Entry(base.item, base.known, "", log.getLast()));
            }
        }
        return backups;
    }

    /** Like {@link #list}, but reads each record again. A deletion must not rely on one that is damaged by now. */
    List<Entry> listAfresh() throws IOException {
        cache.clear();
        return list();
    }

    private Map<String, Item> items() throws IOException {
        Map<String, Item> items = new TreeMap<>();
        context.retry(store::list).forEach(item -> items.put(item.name(), item));
        cache.keySet().removeIf(record -> !record.equals(items.get(record.name())));
        markers = items.keySet().stream().filter(BackupName::isMarker).collect(Collectors.toSet());
        return items;
    }

    List<Entry> listWithoutLog() throws IOException {
        List<Entry> backups = new ArrayList<>();
        Map<String, Item> items = items();
        for (Item item : items.values()) {
            if (BackupName.millisOf(item.name()) >= 0) {
                backups.add(entry(item, items.get(BackupName.recordOf(item.name()))));
            }
        }
        backups.sort(Comparator.comparing(Entry::name).reversed());
        return backups;
    }

    /** Returns the records whose backups are missing. */
    List<KnownSnapshot> listMissing() throws IOException {
        return records(missing());
    }

    private List<Entry> missing() throws IOException {
        Map<String, Item> items = items();
        List<Entry> missing = new ArrayList<>();
        for (Item item : items.values()) {
            if (!items.containsKey(BackupName.withoutRecord(item.name()))) {
                missing.add(entry(new Item(BackupName.withoutRecord(item.name()), 0, 0), item));
            }
        }
        return missing;
    }

    /** Returns the readable records of timelines. */
    List<KnownSnapshot> timelineRecords() throws IOException {
        List<Entry> records = new ArrayList<>();
        for (Item item : items().values()) {
            if (BackupName.timelineOf(item.name()) != null) {
                records.add(entry(item, item));
            }
        }
        return records(records);
    }

    /**
     * Returns the last state of each timeline that has a record or segments, but no backup that they could continue.
     */
    List<KnownSnapshot> withoutBackup(List<Entry> backups) throws IOException {
        Map<TimelineId, KnownSnapshot> found = new LinkedHashMap<>();
        timelineRecords().forEach(record -> found.put(record.timelineId(), record));
        for (String name = nextInArchive(""); !name.isEmpty(); ) {
            SegmentName segment = SegmentName.parse(name);
            if (segment != null) {
                BackupOrigin unknown = new BackupOrigin(
                        new Timeline(segment.timeline(), 0, Ancestry.NONE),
                        BackupOwner.UNKNOWN,
                        segment.millis(),
                        false);
                found.putIfAbsent(segment.timeline(), new KnownSnapshot("", Kind.LOG, BackupContent.NONE, unknown));
            }
            name = nextInArchive(segment == null ? name : SegmentName.prefix(segment.timeline()) + "~");
        }
        List<KnownSnapshot> logs = new ArrayList<>();
        for (KnownSnapshot start : found.values()) {
            if (basesOf(backups, start.timelineId()).isEmpty()) {
                KnownSnapshot last = log(start.timelineId(), start.position().index()).stream()
                        .reduce((one, later) -> later)
                        .map(start::continuedTo)
                        .orElse(start);
                logs.add(last.at(store.locate(SegmentName.prefix(start.timelineId())), Kind.LOG));
            }
        }
        return logs;
    }

    private String nextInArchive(String after) throws IOException {
        return context.retry(() -> store.nextInArchive(after)).orElse("");
    }

    /** Returns whether a timeline has a record that can be read. */
    boolean hasRecord(TimelineId timeline) throws IOException {
        return entry(new Item(BackupName.recordOf(timeline), 0, 0), null).known != null;
    }

    void addTimelineRecord(BackupContent content, BackupOrigin origin) throws IOException {
        KnownSnapshot record = new KnownSnapshot("", Kind.LOG, content, origin);
        store.putRecord(BackupName.recordOf(record.timelineId()), Checksums.append(record.encode()));
    }

    /** Writes a marker, unless the last listing had it. */
    void addMarker(String name) throws IOException {
        try {
            if (!markers.contains(name)) {
                store.putRecord(name, Bytes.EMPTY);
            }
        } catch (FileAlreadyExistsException e) {
            // Another member has written it at the same time.
        }
    }

    /** Returns the markers of a member in the last listing; for 0, those of all members. */
    List<String> markersOf(TimelineId timeline, long member) {
        return markers.stream()
                .filter(name -> name.startsWith(BackupName.markerOf(timeline, member)))
                .toList();
    }

    /**
     * Returns the backup from which to restore the state of a backup. If an outvoted member has written it, an earlier
     * backup and the log may lead to the same entry with the right data.
     */
    static Entry sourceOf(Entry backup, List<Entry> backups, List<SegmentName> log) {
        if (!backup.isOutvoted() || !backup.isBase()) {
            return backup;
        }
        return basesOf(backups, backup.timelineId()).stream()
                .filter(other -> !other.isOutvoted() && other.index() <= backup.index())
                .findFirst()
                .filter(other -> SegmentName.reach(other.mark(), SegmentName.chain(log, other.index()))
                                .index()
                        >= backup.index())
                .orElse(backup);
    }

    /** Returns why a suspect backup is not restored, with the last good state of its timeline. */
    String refusalOf(KnownSnapshot suspect, List<Entry> backups) throws IOException {
        String good = "Its timeline has no good backup here";
        for (Entry base : basesOf(backups, suspect.timelineId())) {
            if (!base.isOutvoted()) {
                List<SegmentName> chain = SegmentName.chain(log(base.timelineId(), base.index()), base.index());
                LogMark last = SegmentName.reach(base.mark(), chain);
                good = "The last good state is revision " + last.revision() + " of "
                        + Instant.ofEpochMilli(last.millis()) + ", from " + store.locate(base.name());
                break;
            }
        }
        return suspect.describeOutvoted() + ". " + good;
    }

    static List<KnownSnapshot> records(List<Entry> entries) {
        return entries.stream()
                .filter(entry -> entry.known != null)
                .map(Entry::latest)
                .toList();
    }

    /** Summarizes the latest states of a location, the latest first, for a timeline that begins now. */
    static SeenBackups summary(List<KnownSnapshot> states) {
        SeenBackups all = SeenBackups.NONE;
        for (int i = states.size() - 1; i >= 0; i--) {
            KnownSnapshot state = states.get(i);
            BackupOrigin origin = state.origin();
            if (origin != null) {
                all = all.plus(new SeenBackups(Map.of(state.timelineId(), state.position()), origin.millis()));
            }
        }
        return all;
    }

    /** Returns the highest serial that a record of a member's timeline has, even if its backup is missing. */
    long lastSerial(List<Entry> backups, TimelineState held) throws IOException {
        return Stream.concat(origins(backups, held), origins(missing(), held))
                .mapToLong(origin -> origin.timeline().serial())
                .max()
                .orElse(0);
    }

    /** Returns what the records of a member's timeline say. */
    static Stream<BackupOrigin> origins(List<Entry> backups, TimelineState held) {
        return backups.stream()
                .flatMap(backup -> Stream.ofNullable(backup.origin()))
                .filter(origin -> held.is(origin.timeline().id()));
    }

    /** Returns the backups that the log of a timeline may continue, the latest first. */
    static List<Entry> basesOf(List<Entry> backups, TimelineId timeline) {
        return backups.stream()
                .filter(backup -> backup.isBase() && backup.isOf(timeline))
                .sorted(Comparator.comparingLong(Entry::index)
                        .thenComparingLong(Entry::serial)
                        .reversed())
                .toList();
    }

    /** Returns the segments of a timeline that end after an index, in the order of their ends. */
    List<SegmentName> log(TimelineId timeline, long index) throws IOException {
        return segments(SegmentName.prefix(timeline), SegmentName.before(timeline, index + 1));
    }

    /** Returns the last state that the latest backup of a timeline and the names of its segments reach. */
    Optional<LogMark> restorable(TimelineId timeline, List<Entry> backups) throws IOException {
        Entry base = basesOf(backups, timeline).stream().findFirst().orElse(null);
        return base == null
                ? Optional.empty()
                : Optional.of(
                        SegmentName.reach(base.mark(), SegmentName.chain(log(timeline, base.index()), base.index())));
    }

    List<SegmentName> wholeLog() throws IOException {
        return segments(SegmentName.FOLDER, "");
    }

    private List<SegmentName> segments(String prefix, String after) throws IOException {
        return context.retry(() -> store.listArchive(prefix, after)).stream()
                .map(SegmentName::parse)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Throws {@link DamagedException} unless the segment is intact, and has what its name says. */
    Segment read(SegmentName name) throws IOException {
        return context.retry(() -> readOnce(name));
    }

    Segment readOnce(SegmentName name) throws IOException {
        try (InputStream in = store.get(name.text())) {
            Segment segment = Segment.decode(Checksums.strip(in.readAllBytes()));
            if (!name.text().startsWith(segment.name())) {
                throw new DamagedException("it has the content of " + segment.name());
            }
            return segment;
        } catch (MalformedProtoException e) {
            throw new DamagedException(FailureText.of(e));
        }
    }

    /** @param listed the object of the record, if a listing has it */
    private Entry entry(Item item, @Nullable Item listed) throws IOException {
        Entry read = listed == null ? null : cache.get(listed);
        if (read == null) {
            read = readRecord(item);
            if (listed != null && !read.lacksRecord()) {
                cache.put(listed, read);
            }
        }
        KnownSnapshot known = read.known;
        if (known != null && (markers.contains(BackupName.markerOf(item.name())) || outvoted.test(known))) {
            known = known.asOutvoted();
        }
        return new Entry(item, known, read.error);
    }

    private Entry readRecord(Item item) throws IOException {
        String name = BackupName.timelineOf(item.name()) != null ? item.name() : BackupName.recordOf(item.name());
        try {
            KnownSnapshot known = context.retry(() -> store.getRecord(name))
                    .map(record ->
                            KnownSnapshot.decode(Checksums.strip(record)).at(store.locate(item.name()), Kind.BACKUP))
                    .orElse(null);
            return new Entry(item, known, "");
        } catch (UnreadableException | MalformedProtoException e) {
            return new Entry(item, null, "cannot read its record " + store.locate(name) + ": " + FailureText.of(e));
        }
    }

    /** Reads all keys of a backup in a directory, and writes its record. */
    public KnownSnapshot addRecord(String name, BackupOrigin origin) throws IOException {
        try (SnapshotFile file = store.openWithoutRecord(name, false).orElseThrow()) {
            return addRecord(name, content(name, file), origin);
        }
    }

    KnownSnapshot addRecord(String name, BackupContent content, BackupOrigin origin) throws IOException {
        KnownSnapshot known = new KnownSnapshot("", Kind.BACKUP, content, origin);
        store.putRecord(BackupName.recordOf(name), Checksums.append(known.encode()));
        return known.at(store.locate(name), Kind.PROTECTED);
    }

    /** Reads all keys of a backup, and ignores its record. */
    KnownSnapshot read(String name, SnapshotFile file, Kind kind) throws IOException {
        return new KnownSnapshot(store.locate(name), kind, content(name, file), null);
    }

    private BackupContent content(String name, SnapshotFile file) throws IOException {
        return BackupContent.of(file, store.checksumOf(name, file));
    }

    /** Throws unless a backup is intact, and is the file that its record describes. */
    void verify(Entry backup, LongConsumer progress) throws IOException {
        context.retry(() -> {
            store.verify(backup.name(), backup.checksum(), progress);
            return backup;
        });
    }

    /** Deletes the record last: a backup without one could look like that of another cluster. */
    void delete(String name) throws IOException {
        store.delete(name);
        deleteRecord(name);
    }

    private void deleteRecord(String name) throws IOException {
        if (markers.contains(BackupName.markerOf(name))) {
            store.delete(BackupName.markerOf(name));
        }
        store.delete(BackupName.recordOf(name));
    }

    /** A record may be stored although its upload has failed, and another leader may then rely on that backup. */
    void deleteUnlessRecorded(String name) throws IOException {
        if (entry(new Item(name, 0, 0), null).lacksRecord()) {
            delete(name);
        }
    }

    /** Deletes records whose backups are gone: a person has removed them, or a deletion has failed halfway. */
    void deleteUnusedRecords(Predicate<KnownSnapshot> own) throws IOException {
        for (Entry missing : missing()) {
            if (missing.known != null && own.test(missing.known)) {
                deleteRecord(missing.name());
            }
        }
    }

    /** Returns the record beside an open file that an operator has named; null if it has none that describes it. */
    public static @Nullable KnownSnapshot recordOf(Path path, SnapshotFile file, SnapshotFormat format)
            throws IOException {
        Path real = path.toRealPath();
        String name = String.valueOf(real.getFileName());
        BackupCatalog catalog = beside(real, format);
        Entry entry = catalog.entry(new Item(name, 0, 0), null);
        if (entry.lacksRecord()
                || (entry.known != null && entry.checksum().equals(catalog.store.checksumOf(name, file)))) {
            return entry.known != null && isMarked(real) ? entry.known.asOutvoted() : entry.known;
        }
        Logs.of(BackupCatalog.class)
                .atWarn()
                .addKeyValue("path", path)
                .addKeyValue("error", entry.known == null ? entry.error : "the record describes another file")
                .log("ignoring the record of a backup");
        return null;
    }

    /** Returns whether a marker beside a file says that an outvoted member may have written it. */
    public static boolean isMarked(Path file) throws IOException {
        Path real = file.toRealPath();
        return Files.exists(real.resolveSibling(BackupName.markerOf(String.valueOf(real.getFileName()))));
    }

    /** Reads all keys of an open file that an operator has named, or else its record. */
    public static KnownSnapshot describe(Path path, SnapshotFile file, SnapshotFormat format, Kind kind)
            throws IOException {
        KnownSnapshot known = recordOf(path, file, format);
        return (known == null ? beside(path, format).read(String.valueOf(path.getFileName()), file, kind) : known)
                .at(path.toString(), kind);
    }

    /** Returns the catalog of the directory that has a file. */
    public static BackupCatalog beside(Path file, SnapshotFormat format) {
        return new BackupCatalog(
                new BackupFolder(Objects.requireNonNull(file.toAbsolutePath().getParent()), format));
    }
}
