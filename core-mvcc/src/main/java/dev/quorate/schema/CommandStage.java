/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import org.apiguardian.api.API;

/** Link of the chain that each command passes on the apply thread. The last link is a {@link CommandTarget}. */
@API(status = API.Status.INTERNAL)
public interface CommandStage {
    /**
     * Applies a command, or passes it on.
     *
     * @throws dev.quorate.api.error.EtcdException if the command fails; it has changed nothing then
     */
    <R> R apply(Command<R> command, CommandContext context);
}
