/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.testing;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;

/**
 * The changes and syncs that real code makes in a directory, in their order. Killing a process keeps the page cache,
 * and a simulated disk replaces the adapter, so neither notices a missing sync.
 *
 * <pre>{@code
 * assertThat(FileTrace.of(folder, root -> DurableFiles.write(root.resolve("a"), content)))
 *         .containsExactly("write a.tmp", "sync a.tmp", "move a.tmp a", "sync .");
 * }</pre>
 *
 * <p>The operations are those of {@link ObservedFiles}, without {@code open} and without the deletion of absent files.
 * Paths are relative to the directory. An operation that is repeated at once is listed once.
 */
public final class FileTrace implements ObservedFiles.Observer {
    private static final Map<String, String> RECORDED = Map.of("jdk.FileWrite", "write", "jdk.FileForce", "sync");

    private final Path folder;
    private final List<String> operations = new ArrayList<>();

    /** Work on the files of a directory. */
    public interface Work {
        void run(Path root) throws IOException;
    }

    public FileTrace(Path folder) {
        this.folder = folder;
    }

    /** Returns the operations up to the return of some work, which must derive its paths from the given one. */
    public static List<String> of(Path folder, Work work) throws IOException {
        FileTrace trace = new FileTrace(folder);
        work.run(trace.root());
        return trace.take();
    }

    /**
     * Like {@link #of}, for code that makes its paths from text. The flight recorder sees only writes and the syncs of
     * a {@link java.nio.channels.FileChannel}, under the name with which the file was opened.
     */
    public static List<String> ofFlightRecorder(Path folder, Work work) throws IOException {
        Path dump = Files.createTempFile("trace", ".jfr");
        try (Recording recording = new Recording()) {
            RECORDED.keySet().forEach(name -> recording.enable(name).withoutThreshold());
            recording.start();
            work.run(folder);
            recording.stop();
            recording.dump(dump);
            FileTrace trace = new FileTrace(folder);
            List<RecordedEvent> events = new ArrayList<>(RecordingFile.readAllEvents(dump));
            events.sort(Comparator.comparing(RecordedEvent::getEndTime));
            for (RecordedEvent event : events) {
                String operation = RECORDED.get(event.getEventType().getName());
                String path = operation == null ? null : event.getString("path");
                if (operation != null && path != null && Path.of(path).startsWith(folder)) {
                    trace.before(operation, List.of(Path.of(path)));
                }
            }
            return trace.take();
        } finally {
            Files.delete(dump);
        }
    }

    /** Returns the directory as a path that is traced, like all paths that are derived from it. */
    public Path root() {
        return ObservedFiles.of(folder, this);
    }

    /** Returns the operations since the last call. */
    public synchronized List<String> take() {
        List<String> taken = List.copyOf(operations);
        operations.clear();
        return taken;
    }

    @Override
    public synchronized void before(String operation, List<Path> paths) {
        if (operation.equals("open")
                || (operation.equals("delete") && !paths.get(0).toFile().exists())) {
            return;
        }
        StringBuilder text = new StringBuilder(operation);
        for (Path path : paths) {
            String name = folder.relativize(path).toString().replace(File.separatorChar, '/');
            text.append(' ').append(name.isEmpty() ? "." : name);
        }
        if (operations.isEmpty() || !operations.getLast().contentEquals(text)) {
            operations.add(text.toString());
        }
    }
}
