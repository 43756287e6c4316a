/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.raft.log.WalSurvey;
import dev.quorate.raft.spi.Entry;
import dev.quorate.schema.Buckets;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/**
 * Finds keys, users and roles of etcd's v2 store in a data directory. etcd keeps them only in the {@code .snap} files
 * and in the log. A member of Quorate does not serve them, and would delete these files in time.
 *
 * <p>One instance checks one start. A directory on which Quorate was the last server is not refused.
 */
@API(status = API.Status.INTERNAL)
public final class V2Data {
    /** End of each refusal. */
    public static final String HOW_TO_DISCARD =
            "To discard them, copy the data directory, and start with --v2-deprecation=write-only-drop-data"
                    + " (in a program: discardV2Data() of EmbeddedMember.Builder)";

    private static final Logger LOG = Logs.of(V2Data.class);
    private static final int CHUNK_BYTES = 64 << 10;
    private static final int MARK_LENGTH_MAX = 32;

    /** Beginnings of nodes in the JSON of a store. They cannot occur in a value, whose quotes are escaped. */
    private static final List<String> MARKS = List.of("\"Path\":\"/1/", "\"Path\":\"/2/users/", "\"Path\":\"/2/roles/");

    private final MemberConfig config;
    private final boolean discard;
    private boolean checked;

    public V2Data(MemberConfig config) {
        this.config = config;
        discard = config.discardsV2Data();
    }

    /** Checks a directory that Quorate has never locked. Called before any file is created. */
    public void checkIfForeign() {
        if (!Files.exists(config.get(Flags.DATA_DIR).resolve("member").resolve("LOCK"))) {
            check();
        }
    }

    /** Checks the remaining directories, except those with a storage version, which etcd 3.5 does not start on. */
    public void checkIfUnversioned(StorageReader store) {
        if (!checked && store.get(Buckets.META, Buckets.STORAGE_VERSION) == null) {
            check();
        }
    }

    private void check() {
        checked = true;
        Path data = config.get(Flags.DATA_DIR);
        WalSurvey log = new WalSurvey(
                config.get(Flags.WAL_DIR).orElse(data.resolve("member").resolve("wal")));
        if (log.isEmpty() || log.endsWithOwnRecord()) {
            return;
        }
        List<Path> snapshots = snapshots(data);
        long snapshotIndex = snapshots.isEmpty() ? 0 : index(snapshots.get(0));
        if ((snapshots.isEmpty() || !isIn(snapshots.get(0))) && log.findLast(snapshotIndex, V2Data::isIn) == 0) {
            return;
        }
        if (!discard) {
            throw new BootException("data dir " + data + " holds keys or users of etcd's v2 API, which this member"
                    + " would hide and later delete. To keep them, stop all members and run \"quoratectl migrate"
                    + " --data-dir=" + data
                    + config.get(Flags.WAL_DIR).map(wal -> " --wal-dir=" + wal).orElse("") + "\" for each. "
                    + HOW_TO_DISCARD);
        }
        LOG.atWarn().addKeyValue("data-dir", data).log("discarding the data of the v2 API");
    }

    /**
     * Returns the highest index at which a snapshot file contains v2 data or a log entry stores some; 0 if there is
     * none. Also searches the files that later snapshots have made obsolete.
     */
    public static long lastIndex(Path data, Path log) {
        long inSnapshot = snapshots(data).stream()
                .filter(V2Data::isIn)
                .findFirst()
                .map(V2Data::index)
                .orElse(0L);
        return Math.max(inSnapshot, new WalSurvey(log).findLast(inSnapshot, V2Data::isIn));
    }

    /** Returns the snapshot files, the newest first. */
    private static List<Path> snapshots(Path data) {
        Path folder = data.resolve("member").resolve("snap");
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> String.valueOf(file.getFileName()).matches("[0-9a-f]{16}-[0-9a-f]{16}\\.snap"))
                    .sorted(Comparator.reverseOrder())
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot list " + folder + ": " + FailureText.of(e), e);
        }
    }

    private static long index(Path snapshot) {
        return Long.parseUnsignedLong(String.valueOf(snapshot.getFileName()), 17, 33, 16);
    }

    private static boolean isIn(Entry entry) {
        V2Entry request = V2Entry.of(entry);
        return request != null && request.storesData();
    }

    private static boolean isIn(Path snapshot) {
        try (InputStream content = Files.newInputStream(snapshot)) {
            return isIn(content);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + snapshot + ": " + FailureText.of(e), e);
        }
    }

    /** Returns whether the JSON of a v2 store contains more than the membership. */
    public static boolean isIn(InputStream store) throws IOException {
        String text = "";
        for (byte[] chunk = store.readNBytes(CHUNK_BYTES); chunk.length > 0; chunk = store.readNBytes(CHUNK_BYTES)) {
            text = text.substring(Math.max(0, text.length() - MARK_LENGTH_MAX))
                    + new String(chunk, StandardCharsets.ISO_8859_1);
            if (MARKS.stream().anyMatch(text::contains)) {
                return true;
            }
        }
        return false;
    }
}
