/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.store;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.snapshot.ObjectStore;
import dev.quorate.api.snapshot.ObjectStore.Content;
import dev.quorate.api.snapshot.ObjectStore.Encryption;
import dev.quorate.api.snapshot.ObjectStore.Item;
import dev.quorate.api.snapshot.ObjectStore.Page;
import dev.quorate.api.snapshot.ObjectStore.WrongKeyException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.feature.backup.segment.SegmentName;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.zip.Deflater;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Backups in a bucket. The suffixes of a name say how to decode the object, also without Quorate. A random part makes
 * the name of each backup unique, so no write has to be conditional.
 *
 * <pre>
 * backup-2026-05-01T06-00-00Z-RANDOM.db.gz.age           in the format of etcdctl snapshot save
 * .backup-2026-05-01T06-00-00Z-RANDOM.db.gz.age.record   its record, neither compressed nor encrypted
 * .timeline-5c0b7e1d93a2f461                             the record of a timeline that has segments, likewise
 * .outvoted-…                                            an empty marker, see {@link BackupName#markerOf(String)}
 * archive/….log.gz.age                                   a segment of the log
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public final class BackupBucket implements BackupStore {
    private static final String COMPRESSED = ".gz";
    private static final String ENCRYPTED = ".age";
    private static final int BUFFER_BYTES = 64 << 10;

    private final ObjectStore objects;
    private final @Nullable Encryption keys;
    private final LongSupplier random;
    private final String url; // with the endpoint, which the names in messages lack; empty if it is not known

    /** @param keys null to write without encryption */
    public BackupBucket(ObjectStore objects, @Nullable Encryption keys, LongSupplier random) {
        this(objects, keys, random, "");
    }

    private BackupBucket(ObjectStore objects, @Nullable Encryption keys, LongSupplier random, String url) {
        this.url = url;
        this.objects = objects;
        this.keys = keys;
        this.random = random;
    }

    /** Uses no network. Throws {@link IllegalArgumentException} if the URL or the key file is invalid. */
    public static BackupBucket open(String url, @Nullable Path keyFile, Adapters adapters) {
        ObjectStore.Provider provider = adapters.first(ObjectStore.Provider.class)
                .orElseThrow(() -> new IllegalArgumentException(
                        "no adapter for buckets is on the class path: add quorate-backup-s3"));
        Encryption keys = keyFile == null ? null : provider.readKeys(keyFile);
        return new BackupBucket(provider.open(url), keys, () -> new SecureRandom().nextLong(), url);
    }

    @Override
    public void prepare() {}

    @Override
    public List<Item> list() throws IOException {
        return listAll("", "").stream()
                .filter(item -> BackupName.millisOf(BackupName.withoutRecord(item.name())) >= 0
                        || BackupName.isMarker(item.name())
                        || BackupName.timelineOf(item.name()) != null)
                .toList();
    }

    @Override
    public List<String> listArchive(String prefix, String after) throws IOException {
        return listAll(prefix, after).stream().map(Item::name).toList();
    }

    @Override
    public Optional<String> nextInArchive(String after) throws IOException {
        return list(SegmentName.FOLDER, after, 1).stream().map(Item::name).findFirst();
    }

    @Override
    public Optional<String> findAny() throws IOException {
        // The consoles of S3 create an empty object with the name of a folder.
        return listAll("", "").stream()
                .map(Item::name)
                .filter(name -> !name.isEmpty())
                .findFirst();
    }

    private List<Item> listAll(String prefix, String after) throws IOException {
        return list(prefix, after, Integer.MAX_VALUE);
    }

    /** Reads pages until they have enough items, or the listing ends. */
    private List<Item> list(String prefix, String after, int enough) throws IOException {
        List<Item> items = new ArrayList<>();
        Set<String> tokens = new HashSet<>();
        String token = "";
        do {
            if (!tokens.add(token)) {
                throw new IOException("the listing of " + locate(prefix) + " repeats its pages");
            }
            Page page = objects.list(prefix, after, token);
            items.addAll(page.items());
            token = page.next();
        } while (!token.isEmpty() && items.size() < enough);
        return items;
    }

    @Override
    public InputStream get(String name) throws IOException {
        boolean encrypted = name.endsWith(ENCRYPTED);
        if (encrypted && keys == null) {
            throw new WrongKeyException(locate(name) + " is encrypted: pass its key with --backup-key-file");
        }
        return new DecodedObject(objects.get(name), in -> {
            InputStream plain = encrypted && keys != null ? keys.decrypt(in) : in;
            return encrypted || name.endsWith(COMPRESSED) ? new GZIPInputStream(plain, BUFFER_BYTES) : plain;
        });
    }

    @Override
    public Optional<byte[]> getRecord(String name) throws IOException {
        try (InputStream in = objects.get(name)) {
            return Optional.of(in.readNBytes(RECORD_BYTES_MAX));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    @Override
    public void putRecord(String name, Bytes record) throws IOException {
        objects.put(name, record::writeTo);
    }

    @Override
    public void verify(String backup, Bytes checksum, LongConsumer progress) throws IOException {
        copy(backup, checksum, OutputStream.nullOutputStream(), progress);
    }

    @Override
    public SnapshotFile open(String backup, Bytes checksum, SnapshotFormat format, Path scratch, LongConsumer progress)
            throws IOException {
        DurableFiles.write(scratch, out -> copy(backup, checksum, out, progress));
        return format.open(scratch);
    }

    @Override
    public Optional<SnapshotFile> openWithoutRecord(String backup, boolean verified) {
        return Optional.empty();
    }

    /** An object without a record is an upload that has not finished. */
    @Override
    public boolean requiresRecords() {
        return true;
    }

    @Override
    public void checkKey(String backup) throws IOException {
        get(backup).close();
    }

    @Override
    public boolean isSeenByAllMembers() {
        return true;
    }

    @Override
    public boolean isSameAs(BackupStore other) {
        return other instanceof BackupBucket bucket && !url.isEmpty() && url.equals(bucket.url);
    }

    @Override
    public BackupStore keepingDownloads(Path spool) {
        return new BackupBucket(new SpooledObjects(objects, spool), keys, random, url);
    }

    /** Each request has a price. */
    @Override
    public Duration listingPause() {
        return Duration.ofSeconds(5);
    }

    @Override
    public String describeUnusable() {
        return "it cannot read its bucket";
    }

    @Override
    public String put(Iterator<String> names, Content content) throws IOException {
        String wanted = names.next();
        String unique = HexFormat.of().toHexDigits(random.getAsLong());
        String name =
                wanted.replaceFirst("\\.db$", "-" + unique + ".db") + COMPRESSED + (keys == null ? "" : ENCRYPTED);
        objects.put(name, new Content() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                OutputStream open = new LeftOpen(out);
                FastGzip compressed = new FastGzip(keys == null ? open : keys.encrypt(open));
                try {
                    content.writeTo(compressed);
                    compressed.close(); // not after a failure, when it would only wait for the bucket
                } finally {
                    compressed.release();
                }
            }

            // Random data grows a little when it is compressed and encrypted.
            @Override
            public long expectedBytes() {
                return content.expectedBytes() + content.expectedBytes() / 100;
            }
        });
        return name;
    }

    /** The leader compresses while it serves clients, so the level is the cheapest one. */
    private static final class FastGzip extends GZIPOutputStream {
        FastGzip(OutputStream out) throws IOException {
            super(out, BUFFER_BYTES);
            def.setLevel(Deflater.BEST_SPEED);
        }

        void release() {
            def.end();
        }
    }

    private static final class LeftOpen extends FilterOutputStream {
        LeftOpen(OutputStream out) {
            super(out);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
        }

        @Override
        public void close() {}
    }

    @Override
    public void delete(String name) throws IOException {
        objects.delete(name);
    }

    @Override
    public void requireSpace(long bytes) {}

    @Override
    public String locate(String name) {
        return objects.locate(name);
    }

    @Override
    public void close() {
        objects.close();
    }
}
