/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.session.GlobalFlags;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.offline.MemberSnapshot;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/** {@code snapshot save --data-dir}: saves a stopped member. */
@API(status = API.Status.INTERNAL)
public final class MemberSave {
    private MemberSave() {}

    public static Flag[] flags() {
        return new Flag[] {DataDirs.DATA_DIR, DataDirs.WAL_DIR};
    }

    /** Returns whether a command line names a directory instead of a server. */
    public static boolean isAsked(Arguments arguments) {
        return Stream.of(flags()).anyMatch(flag -> arguments.flag(flag.name()) != null && arguments.isSet(flag.name()));
    }

    /** Writes the file, which appears complete, verified and durable. Returns its {@link MemberSnapshot#position}. */
    public static String write(Arguments arguments, Console console, Path file) throws IOException {
        List<String> unused = Stream.concat(
                        Stream.of("latest"), Stream.of(GlobalFlags.all()).map(Flag::name))
                .filter(arguments::isSet)
                .toList();
        if (arguments.text(DataDirs.DATA_DIR.name()).isEmpty()) {
            throw ExitException.badArguments("saving a stopped member needs --data-dir");
        } else if (!unused.isEmpty()) {
            throw ExitException.badArguments("--data-dir contacts no server: remove --" + String.join(", --", unused));
        }
        StringBuilder position = new StringBuilder();
        Failures.report("no snapshot was saved: ", "", () -> {
            Path data = Path.of(arguments.text(DataDirs.DATA_DIR.name()));
            Path member = memberOf(data);
            Path wal = DataDirs.walDir(arguments);
            Path parent = Objects.requireNonNull(file.toAbsolutePath().getParent());
            for (Path own : wal == null ? List.of(member) : List.of(member, wal)) {
                if (Files.exists(own) && parent.toRealPath().startsWith(own.toRealPath())) {
                    throw new IllegalArgumentException("name a file outside " + own + ", which must stay unchanged");
                }
            }
            List<String> warnings = new ArrayList<>();
            ScratchWork work = new ScratchWork(console);
            try {
                work.run(parent, "quorate-save-", ": name a file on another disk", scratch -> {
                    MemberSnapshot snapshot = new MemberSnapshot(data, scratch, work, warnings::add);
                    DurableFiles.replace(snapshot.write(wal), file);
                    position.append(snapshot.position());
                    work.endProgress();
                });
            } catch (BootException e) {
                String remedy = ". Stop that server, or save it with --endpoints instead of --data-dir";
                throw e.isInUse() ? new BootException(FailureText.of(e) + remedy) : e;
            }
            warnings.forEach(text -> console.err().println("warning: " + text));
        });
        return position.toString();
    }

    private static Path memberOf(Path data) {
        try {
            return DataDir.member(data).toRealPath();
        } catch (IOException e) {
            String remedy = e instanceof AccessDeniedException
                    ? ": run as the owner of the data dir"
                    : ": name the directory that contains \"member\". To save a store in PostgreSQL, name an instance"
                            + " with --endpoints";
            throw new IllegalArgumentException(FailureText.of(e) + remedy);
        }
    }
}
