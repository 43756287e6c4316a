/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.cluster;

import dev.quorate.ctl.line.Command;
import java.util.List;
import org.apiguardian.api.API;

/** The commands for the maintenance of a cluster. */
@API(status = API.Status.INTERNAL)
public final class ClusterCommands {
    private ClusterCommands() {}

    public static List<Command> all() {
        return List.of(
                MemberCommands.create(),
                EndpointCommands.create(),
                AlarmCommands.create(),
                DefragCommand.create(),
                MoveLeaderCommand.create(),
                DowngradeCommands.create());
    }

    /** Returns a command that etcdctl lacks. */
    public static Command discardHistory() {
        return DiscardHistoryCommand.create();
    }
}
