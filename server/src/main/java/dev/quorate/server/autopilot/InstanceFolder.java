/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The files of the autopilot. The record lies inside {@code member}, so that no deletion of the data leaves its id.
 *
 * <pre>
 * DATA/member/autopilot       the record
 * DATA/member.removed/ID/     a former member, until its successor ID has caught up
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public final class InstanceFolder implements InstanceStore, AutoCloseable {
    private static final String RECORD = "autopilot";

    private final Path data;
    private final Path member;
    private final Path aside;
    private final Supplier<Runnable> locking;
    private final BooleanSupplier holdsData;
    private Runnable unlock;

    /**
     * Locks the directory until {@link #close}. Afterwards the member holds the lock, and the files stay in use.
     *
     * @param locking creates and locks {@code member}, and returns what unlocks it
     */
    public InstanceFolder(Path data, Supplier<Runnable> locking, BooleanSupplier holdsData) {
        this.data = data;
        this.locking = locking;
        this.holdsData = holdsData;
        member = data.resolve("member");
        aside = data.resolve("member.removed");
        unlock = locking.get();
    }

    @Override
    public @Nullable Bytes read() {
        return read(member.resolve(RECORD));
    }

    private @Nullable Bytes read(Path file) {
        try {
            return Files.notExists(file) ? null : Bytes.wrap(Files.readAllBytes(file));
        } catch (IOException e) {
            throw failure("read", e);
        }
    }

    @Override
    public void write(Bytes record) {
        try {
            DurableFiles.write(member.resolve(RECORD), record.toArray());
        } catch (IOException e) {
            throw failure("write to", e);
        }
    }

    @Override
    public boolean holdsData() {
        return holdsData.getAsBoolean();
    }

    @Override
    public synchronized void setAside(long id) {
        close(); // Windows renames no folder with an open file
        try {
            DurableFiles.createPrivateDirectories(aside);
            DurableFiles.replace(member, aside.resolve(Long.toHexString(id)));
            DurableFiles.syncDirectory(data);
        } catch (IOException e) {
            throw failure("write to", e);
        }
        unlock = locking.get();
    }

    @Override
    public @Nullable Bytes readAside() {
        if (Files.notExists(aside)) {
            return null;
        }
        try (Stream<Path> folders = Files.list(aside)) {
            List<Path> records = folders.map(folder -> folder.resolve(RECORD))
                    .filter(Files::exists)
                    .toList();
            return records.isEmpty() ? null : read(records.get(0));
        } catch (IOException e) {
            throw failure("read", e);
        }
    }

    @Override
    public boolean deleteAside() {
        try {
            boolean exists = Files.exists(aside);
            DurableFiles.deleteTree(aside);
            return exists;
        } catch (IOException e) {
            throw failure("delete member.removed in", e);
        }
    }

    private AutopilotException failure(String action, IOException cause) {
        return new AutopilotException("cannot " + action + " data dir " + data + ": " + FailureText.of(cause));
    }

    @Override
    public synchronized void close() {
        unlock.run();
        unlock = () -> {};
    }
}
