/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.line;

import dev.quorate.ctl.io.Console;
import java.io.IOException;
import org.apiguardian.api.API;

/** Implementation of a command. */
@FunctionalInterface
@API(status = API.Status.INTERNAL)
public interface Action {
    /**
     * Runs the command.
     *
     * @param arguments flags and arguments
     * @param console streams and environment
     * @throws dev.quorate.ctl.io.ExitException to end with an exit code other than 0
     * @throws UsageException if the command line is invalid; the usage is shown then
     * @throws IOException if a file or a connection fails; the exit code is 1 then
     */
    void run(Arguments arguments, Console console) throws IOException;
}
