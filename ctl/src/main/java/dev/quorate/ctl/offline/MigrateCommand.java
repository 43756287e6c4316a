/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.text.Quoted;
import dev.quorate.server.offline.StoppedMember;
import java.io.IOException;
import java.util.Optional;

/**
 * {@code migrate}: changes the version of the storage schema of a stopped member.
 *
 * <p>Source: etcd v3.7.1, {@code etcdutl/etcdutl/migrate_command.go}.
 */
final class MigrateCommand {
    private static final Version OLDEST = new Version(3, 5);
    private static final Version NEWEST = new Version(3, 7);

    private MigrateCommand() {}

    static Command create() {
        return new Command("migrate", "Changes the storage version of a stopped member")
                .description("""
                    Changes the storage version of a stopped member, so that another version of etcd accepts it.
                    A downgrade fails if the WAL contains entries that the target version does not understand.\
                    """)
                .flags(
                        DataDirs.DATA_DIR.mandatory(),
                        DataDirs.WAL_DIR,
                        Flag.string("target-version", "", "target storage version, such as 3.6; at least 3.5")
                                .mandatory(),
                        Flag.bool("force", "set the version even if the checks fail"),
                        Flag.bool("dry-run", "check the version and the WAL without changing anything"))
                .runs(MigrateCommand::run);
    }

    private static void run(Arguments arguments, Console console) throws IOException {
        Version target = Version.parse(arguments.text("target-version"));
        if (target.isBefore(OLDEST)) {
            throw ExitException.badArguments("target version \"" + target + "\" not supported. Minimal \"3.5\"");
        }
        Failures.report("", "", () -> {
            try (StoppedMember member = DataDirs.open(arguments, console)) {
                String outcome = migrate(member, target, arguments);
                console.err().println(outcome + "\t{\"storage-version\": \"" + target + "\"}"); // as etcdutl logs it
            }
        });
    }

    /** Returns the outcome as a log message. */
    private static String migrate(StoppedMember member, Version target, Arguments arguments) {
        String stored = member.storageVersion();
        Version current = stored.isEmpty() ? OLDEST : Version.parse(stored.replaceFirst("\\.\\d+$", ""));
        if (current.equals(target)) {
            return "storage version up-to-date";
        }
        Optional<String> refusal = refusal(member, current, target);
        if (refusal.isPresent() && !arguments.bool("force")) {
            throw new ExitException(ExitException.FAILED, refusal.get());
        }
        if (arguments.bool("dry-run")) {
            return "would update storage version";
        }
        member.setStorageVersion(target.equals(OLDEST) ? "" : target + ".0");
        return refusal.isPresent() ? "forcefully set storage version" : "updated storage version";
    }

    private static Optional<String> refusal(StoppedMember member, Version current, Version target) {
        Version later = current.isBefore(target) ? target : current;
        if (current.major != target.major) {
            return Optional.of("cannot create migration plan: changing major storage version is not supported");
        } else if (NEWEST.isBefore(later)) {
            return Optional.of("cannot create migration plan: version \"" + later + ".0\" is not supported");
        } else if (target.isBefore(current) && member.hasUnknownCommands()) {
            return Optional.of("cannot downgrade storage, WAL contains newer entries");
        }
        return Optional.empty();
    }

    private record Version(long major, long minor) {
        static Version parse(String text) {
            String[] parts = text.split("\\.", -1);
            if (parts.length != 2) {
                throw ExitException.badArguments(
                        "wrong target version format, expected \"X.Y\", got " + Quoted.of(text));
            }
            return new Version(number(parts[0]), number(parts[1]));
        }

        private static long number(String text) {
            if (!text.matches("[0-9]{1,18}")) {
                throw ExitException.badArguments("failed to parse target version: strconv.ParseInt: parsing "
                        + Quoted.of(text) + ": invalid syntax");
            }
            return Long.parseLong(text);
        }

        boolean isBefore(Version other) {
            return major < other.major || (major == other.major && minor < other.minor);
        }

        @Override
        public String toString() {
            return major + "." + minor;
        }
    }
}
