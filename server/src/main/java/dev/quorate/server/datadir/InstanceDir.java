/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * The locked directory of an instance whose log is in a database. It has no data that outlasts a process.
 *
 * <pre>
 * DATA/instance/quorate-instance.lock  shows that an instance has created the directory
 * DATA/instance/scratch/               emptied at each startup: the store, and a snapshot that is being loaded
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public final class InstanceDir {
    private static final String FOLDER = "instance";

    private final Path data;
    private final Path folder;
    private final Path lock;

    /** Refuses the data directory of a Raft member. Changes nothing. */
    public InstanceDir(Path data) {
        if (DataDir.holdsMember(data)) {
            throw new BootException("data dir " + data
                    + " holds a Raft member, whose keys an instance would not read: choose another data dir. To move these keys to the database, stop that member, and run \"quoratectl snapshot save FILE --data-dir "
                    + data + "\" and \"quoratectl snapshot restore FILE --database-url URL\"");
        }
        this.data = data;
        folder = data.resolve(FOLDER);
        lock = folder.resolve("quorate-instance.lock");
    }

    /** Refuses a new Raft member in the data directory of an instance, whose database URL may have been forgotten. */
    public static void refuseNewMember(MemberConfig config) {
        Path data = config.get(Flags.DATA_DIR);
        Path folder = data.resolve(FOLDER);
        if (Files.isDirectory(folder) && !DataDir.holdsLog(config) && !DataDir.holdsStore(data)) {
            throw new BootException("data dir " + data + " has the folder of an instance on PostgreSQL, but no database"
                    + " is set, so this member would serve a new, empty store: set database-url. To create a Raft store"
                    + " instead, choose another data dir, or stop that instance and move " + folder + " away");
        }
    }

    /** Locks the directory until the holder is closed, and deletes what an earlier instance has left there. */
    public void acquire(DirectoryLock holder) {
        try {
            DurableFiles.createPrivateDirectories(folder);
            try (Stream<Path> files = Files.list(folder)) {
                if (files.findAny().isPresent() && !Files.exists(lock)) {
                    throw new BootException(folder
                            + " has files that no instance has written: move them away, or choose another data dir");
                }
            }
            holder.lock(lock, false, "data dir " + data + " is in use by another instance: give each instance its own");
            DurableFiles.syncDirectory(folder); // no crash may leave a store without the lock file
            DurableFiles.deleteTree(scratch());
            DurableFiles.createPrivateDirectories(store());
        } catch (IOException e) {
            throw new BootException("cannot write to data dir " + data + ": " + FailureText.withRemedy(e), e);
        }
    }

    public Path scratch() {
        return folder.resolve("scratch");
    }

    public Path store() {
        return scratch().resolve("store");
    }
}
