/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.server.boot.BootException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The locks on the directories of one store. Each is a locked file and an {@link OwnerRecord}. Members that run one
 * after the other can share this object, so that the directories stay locked between them. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class DirectoryLock implements AutoCloseable {
    private static final String MOVING = "moving.lock";

    private final Map<Object, Held> held = new HashMap<>(); // by the identity of the file
    private boolean moving;
    private boolean closed;

    /** Creates an object that holds no lock yet. */
    public DirectoryLock() {}

    /**
     * Locks a file until {@link #close}, unless this object has locked it already.
     *
     * @param shared whether to change nothing, and to admit other readers
     * @throws BootException with the {@code problem} if the file is in use
     */
    synchronized void lock(Path file, boolean shared, String problem) throws IOException {
        requireOpen(file);
        if (!Files.exists(file) || !held.containsKey(FileLocks.identity(file))) {
            Held lock = Held.acquire(file, shared, problem);
            held.put(lock.identity, lock);
        }
    }

    /** Renames or deletes {@code member}. It may lock the new one. */
    @API(status = API.Status.INTERNAL)
    public interface Move {
        void run() throws IOException;
    }

    /**
     * Locks the data directory itself during a move. The other locks are released, because their files move, and
     * Windows renames no directory with an open file.
     */
    public synchronized void whileMoving(Path data, Move move) throws IOException {
        Closeable guard = beginMove(data);
        try (guard) {
            move.run();
        }
    }

    /** Like {@link #whileMoving}, until the caller closes the result, which it must do exactly once. */
    public synchronized Closeable beginMove(Path data) throws IOException {
        Path file = data.resolve(MOVING);
        requireOpen(file);
        Held guard = Held.acquire(file, false, DataDir.inUse(data));
        moving = true;
        release();
        return () -> endMove(guard);
    }

    private synchronized void endMove(Held guard) throws IOException {
        try (guard) {
            Files.deleteIfExists(guard.file); // after a command under sudo, the member could not open it
        } finally {
            moving = false;
        }
    }

    /** Throws a {@link BootException} during a move of another holder. */
    synchronized void requireNoMove(Path data) throws IOException {
        Path file = data.resolve(MOVING);
        if (!moving && Files.exists(file)) {
            Held.acquire(file, true, DataDir.inUse(data)).close();
        }
    }

    private void requireOpen(Path file) {
        if (closed) {
            throw new BootException("cannot lock " + file + ": the store was closed");
        }
    }

    private void release() {
        held.values().forEach(Held::close);
        held.clear();
    }

    @Override
    public synchronized void close() {
        closed = true;
        release();
    }

    /** Returns the exception for a file that is locked. */
    static BootException refusal(Path file, String problem, OptionalLong owner) throws IOException {
        String holder = owner.isPresent() ? ". Process " + owner.getAsLong() + " holds the lock" : "";
        return BootException.inUse(problem + " (" + file + " is locked)"
                + (FileLocks.isLockedHere(file) ? ". This JVM holds the lock: close its member first" : holder));
    }

    private static final class Held implements Closeable {
        private final FileLocks lock = new FileLocks();
        private final Path file;
        private Object identity = this; // of the file, if the lock is exclusive
        private @Nullable OwnerRecord record;

        private Held(Path file) {
            this.file = file;
        }

        static Held acquire(Path file, boolean shared, String problem) throws IOException {
            Held made = new Held(file);
            made.requireNoOwner(problem); // a failed attempt would drop the POSIX lock of another class loader
            try {
                if (!made.lock.tryLock(file, shared)) {
                    throw refusal(file, problem, OptionalLong.empty());
                }
                if (!shared) {
                    made.identity = FileLocks.identity(file);
                    made.record = OwnerRecord.write(file);
                }
                made.requireNoOwner(problem); // of two processes that get this far, the later one sees the other
                return made;
            } catch (IOException | RuntimeException | Error e) {
                made.close();
                throw e;
            }
        }

        private void requireNoOwner(String problem) throws IOException {
            OptionalLong owner = OwnerRecord.findOwner(file, record);
            if (owner.isPresent()) {
                throw refusal(file, problem, owner);
            }
        }

        @Override
        public void close() {
            try (lock) {
                if (record != null) {
                    record.close();
                }
            } catch (IOException e) {
                Logs.of(DirectoryLock.class)
                        .atWarn()
                        .addKeyValue("path", file)
                        .addKeyValue("error", FailureText.of(e))
                        .log("failed to release a lock; other processes may be refused until this one ends");
            }
        }
    }
}
