/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs a server that exits during startup, in its own process or in a {@link ServerJvm}. */
interface ServerRunner {
    /** Runs the server with flags and additional environment variables. */
    Program run(List<String> flags, Map<String, String> variables) throws IOException, InterruptedException;

    /** Returns a runner that starts a process for each command line. */
    static ServerRunner processOf(Path program) {
        return (flags, variables) -> Program.run(
                Stream.concat(Stream.of(program.toString()), flags.stream()).toList(), variables);
    }
}
