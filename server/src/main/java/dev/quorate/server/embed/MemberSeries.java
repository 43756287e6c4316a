/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.raft.spi.LogDatabase;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.boot.Carryover;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.feature.autopilot.InstanceFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Launches the members of one store, each after the former has closed. They share a {@link Carryover} and what is known
 * of the database. Once a member has served, each later one continues its data or fails. Not thread-safe.
 */
final class MemberSeries implements AutoCloseable {
    /** Launches one member. */
    interface Launcher {
        RunningMember launch(LaunchSettings settings, Adapters adapters, StartWaits waits, Carryover carryover);
    }

    private final Carryover carryover = new Carryover();
    private final Launcher launcher;
    private final Adapters adapters;
    private final boolean inDatabase;
    private LaunchSettings settings;
    private @Nullable Object directory; // its file key, once a member has served from it
    private RunningMember.@Nullable Progress served;

    MemberSeries(LaunchSettings settings, Adapters adapters, Launcher launcher) {
        this.settings = settings;
        this.launcher = launcher;
        LogDatabase database = adapters.passed(LogDatabase.class).orElse(null);
        inDatabase = database != null;
        this.adapters = database == null ? adapters : adapters.with(LogDatabase.class, database.pinned());
    }

    boolean hasAutopilot() {
        return settings.config().get(Flags.AUTOPILOT);
    }

    RunningMember launch(StartWaits waits) {
        if (directory != null && !(directory.equals(directoryKey()) && holdsData())) {
            throw new BootException("data dir " + settings.config().get(Flags.DATA_DIR)
                    + " was deleted, emptied or replaced while the store was open");
        }
        LaunchSettings now = settings;
        settings = now.forRestart();
        return launcher.launch(now, adapters, waits, carryover);
    }

    /** Called when a member is ready, before the application uses it. Throws if it lacks earlier writes. */
    void admit(RunningMember member) {
        RunningMember.Progress now = member.progress();
        RunningMember.Progress before = served;
        if (before == null) {
            directory = inDatabase ? null : directoryKey();
            closedLeases(member).ifPresent(ClosedLeases::resume);
        } else if (now.revision() < before.revision() && !(hasAutopilot() && !now.isOfSameMember(before))) {
            throw new BootException("the store has lost writes: it has revision " + now.revision()
                    + ", but this application has used revision " + before.revision());
        }
        served = now;
    }

    /** Called before the application closes a member that was admitted, and has not failed. */
    void beforeClose(RunningMember member) {
        closedLeases(member).ifPresent(ClosedLeases::save);
    }

    private Optional<ClosedLeases> closedLeases(RunningMember member) {
        return inDatabase ? Optional.empty() : Optional.of(new ClosedLeases(member.member(), new SystemClock()));
    }

    /** Called when a member that was admitted has closed. */
    void retire(RunningMember member) {
        served = member.progress();
    }

    /** A member that rejoins has set its data aside. Beside such a copy, the autopilot creates no empty store. */
    private boolean holdsData() {
        try {
            return DataDir.holdsLog(settings.config())
                    || (hasAutopilot()
                            && !InstanceFolder.copiesIn(settings.config().get(Flags.DATA_DIR))
                                    .isEmpty());
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    /** Only the autopilot replaces the folder {@code member}. Windows has no file keys. */
    private Object directoryKey() {
        Path data = settings.config().get(Flags.DATA_DIR);
        Path folder = hasAutopilot() ? data : DataDir.member(data);
        try {
            Object key = Files.exists(folder)
                    ? Files.readAttributes(folder, BasicFileAttributes.class).fileKey()
                    : null;
            return key == null ? folder : key;
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    private BootException unreadable(IOException cause) {
        return new BootException(
                "cannot read data dir " + settings.config().get(Flags.DATA_DIR) + ": " + FailureText.of(cause), cause);
    }

    /** Releases the directory. The last member must be closed. */
    @Override
    public void close() {
        carryover.close();
    }
}
