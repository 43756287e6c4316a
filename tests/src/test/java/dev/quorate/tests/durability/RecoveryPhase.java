/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import dev.quorate.tests.harness.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Phase of a server's recovery that a test can observe. The server must log at the level debug. */
enum RecoveryPhase {
    /** The storage engine has opened a file of the store, and recovers it. */
    STORE,

    /** Raft has started, and the member applies the entries of the WAL that the store lacks. */
    REPLAY;

    /** Returns whether the server has reached this phase. The path is the real path of its store. */
    boolean hasBegun(ServerProcess server, Path store) throws IOException {
        return switch (this) {
            case STORE -> hasOpenFile(server, store) || hasCompleted(server, "open storage and read log");
            case REPLAY -> hasCompleted(server, "start Raft");
        };
    }

    private static boolean hasCompleted(ServerProcess server, String step) throws IOException {
        return server.log().stream().anyMatch(line -> line.contains("\"step\":\"" + step + "\""));
    }

    private static boolean hasOpenFile(ServerProcess server, Path store) {
        try (Stream<Path> descriptors =
                Files.list(Path.of("/proc/" + server.handle().pid(), "fd"))) {
            return descriptors.anyMatch(descriptor -> isFileIn(descriptor, store));
        } catch (IOException | UncheckedIOException e) {
            return false; // the process has exited, or the system is not Linux
        }
    }

    private static boolean isFileIn(Path descriptor, Path store) {
        try {
            return Files.readSymbolicLink(descriptor).startsWith(store) && Files.isRegularFile(descriptor);
        } catch (IOException e) {
            return false; // the server has closed the descriptor
        }
    }
}
