/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.api.platform.OwnDefault;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import java.util.List;
import org.apiguardian.api.API;

/** The commands for snapshot files and data directories. */
@API(status = API.Status.INTERNAL)
public final class OfflineCommands {
    private OfflineCommands() {}

    /** Returns the flags that all commands of etcdutl accept. */
    public static Flag[] globalFlags() {
        return new Flag[] {
            Flag.string("write-out", "simple", "output format: fields, json, protobuf, simple or table")
                    .proposing("fields", "json", "protobuf", "simple", "table")
                    .letter('w'),
            DataDirs.TIMEOUT
        };
    }

    /** Creates the subcommands of {@code snapshot}. */
    public static List<Command> snapshot(String program) {
        Command status = SnapshotStatusCommand.create(!program.equals("etcdctl"));
        Command restore = SnapshotRestoreCommand.create(program);
        return OwnDefault.BUMP_RESTORED_REVISION.appliesTo(program)
                ? List.of(status, restore, SnapshotRestoreCommand.createRestoreId())
                : List.of(status, restore);
    }

    /** Creates the command that defragments the storage of a stopped member. */
    public static Command defragmentation() {
        return DefragDataCommand.create();
    }

    /**
     * Creates the commands for the storage of stopped members.
     *
     * @return the command with its subcommands
     */
    public static Command storage() {
        return StorageCommands.create();
    }

    /** Creates the commands for backup directories and buckets. */
    public static Command backup() {
        return BackupCommands.create();
    }

    /** Creates the command that continues a cluster without a quorum. */
    public static Command recovery() {
        return RecoverCommand.create();
    }

    /** Creates the command that accepts the data of an outvoted member. */
    public static Command liftVerdict() {
        return LiftVerdictCommand.create();
    }

    /** Creates the command that converts data of etcd's v2 API. */
    public static Command migration(String program) {
        return V2MigrationCommand.create(program);
    }

    /** Creates the commands for files and data directories. */
    public static List<Command> files() {
        return List.of(HashKvCommand.create(), DefragDataCommand.create(), MigrateCommand.create());
    }
}
