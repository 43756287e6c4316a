/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import dev.quorate.api.testing.ObservedFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * The files that a command leaves if its process is killed before any of its file operations.
 *
 * <pre>{@code
 * Interruptions states = Interruptions.of(root, observed -> convert(observed.resolve("data")));
 * states.forEach(files -> start(files.resolve("data")));
 * states.forEach(files -> convert(files.resolve("data")));
 * }</pre>
 *
 * <p>The command runs once, and the directory is copied before each operation, see {@link ObservedFiles}. It must
 * derive its paths from the one that it is given.
 */
public final class Interruptions {
    private final Path root;
    private final Map<FileTree, String> states = new LinkedHashMap<>(); // with the operation that followed

    /** Work on the files of a directory. */
    public interface Step {
        void run(Path root) throws IOException;
    }

    private Interruptions(Path root) {
        this.root = root;
    }

    /** Runs a command on an existing directory, and records the distinct states from the first to the last one. */
    public static Interruptions of(Path root, Step command) throws IOException {
        return until(() -> false, root, command);
    }

    /**
     * Records no operations after a condition holds. A running member writes on several threads, which tears a copy.
     */
    public static Interruptions until(BooleanSupplier over, Path root, Step command) throws IOException {
        Interruptions recorded = new Interruptions(root);
        command.run(ObservedFiles.of(root, (operation, paths) -> {
            if (!over.getAsBoolean()) {
                recorded.record(operation, paths);
            }
        }));
        recorded.record("the end", List.of());
        return recorded;
    }

    private synchronized void record(String operation, List<Path> paths) throws IOException {
        states.putIfAbsent(FileTree.read(root), operation + " " + paths);
    }

    /** Returns the number of states. */
    public int count() {
        return states.size();
    }

    /** Puts each state into the original directory, and runs a check on it. A failure names the state. */
    public void forEach(Step check) throws IOException {
        for (Map.Entry<FileTree, String> state : states.entrySet()) {
            state.getKey().write(root);
            try {
                check.run(ObservedFiles.quick(root));
            } catch (AssertionError | IOException | RuntimeException e) {
                throw new AssertionError(
                        "killed before " + state.getValue() + ", with the files "
                                + state.getKey().entries().keySet(),
                        e);
            }
        }
    }
}
