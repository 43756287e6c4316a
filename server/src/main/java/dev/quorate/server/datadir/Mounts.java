/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/** Finds the parts of a data directory that an operator has put elsewhere, by a mount or a symbolic link. */
@API(status = API.Status.INTERNAL)
public final class Mounts {
    private Mounts() {}

    /**
     * Returns the mount points and links in a tree, its root included, and looks into none. The root need not exist.
     */
    public static List<Path> in(Path root) throws IOException {
        if (isMountOrLink(root)) {
            return List.of(root);
        }
        List<Path> found = new ArrayList<>();
        if (Files.isDirectory(root)) {
            try (Stream<Path> entries = Files.list(root)) { // as text, a name may not fit the charset of the locale
                for (Path entry : entries.sorted().toList()) {
                    found.addAll(in(entry));
                }
            }
        }
        return List.copyOf(found);
    }

    /** Returns only the mount points of {@link #in}. */
    public static List<Path> pointsIn(Path root) throws IOException {
        return in(root).stream().filter(path -> !Files.isSymbolicLink(path)).toList();
    }

    /** Returns whether a path is a mount point or a symbolic link. It need not exist. */
    public static boolean isMountOrLink(Path path) throws IOException {
        if (!Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            return Files.isSymbolicLink(path);
        }
        Path table = path.getFileSystem().getPath("/proc/self/mounts"); // only this shows a bind mount of one disk
        if (!Files.isReadable(table)) {
            return !DurableFiles.isSameFileSystem(path, path.resolve(".."));
        }
        String escaped = path.toRealPath()
                .toString()
                .replace("\\", "\\134")
                .replace(" ", "\\040")
                .replace("\t", "\\011");
        return new String(Files.readAllBytes(table), StandardCharsets.UTF_8)
                .lines()
                .anyMatch(line -> line.startsWith(" " + escaped + " ", line.indexOf(' ')));
    }
}
