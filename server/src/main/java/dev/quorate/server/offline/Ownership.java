/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.datadir.DataDir;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Gives the files that a command creates to the owner of the data directory. Otherwise a command under {@code sudo}
 * would leave files that the member cannot open. Files that had another owner before keep it.
 */
final class Ownership implements AutoCloseable {
    private static final String PROBE = "owner.tmp";

    private final Path folder;
    private final List<Path> trees;
    private final @Nullable PosixFileAttributes wanted; // null if there is no owner to keep
    private final Set<Path> foreignBefore;

    private Ownership(Path folder, Path tree, @Nullable Path log) throws IOException {
        this.folder = folder;
        this.trees = log == null ? List.of(tree) : List.of(tree, log);
        PosixFileAttributeView view =
                Files.exists(folder) ? Files.getFileAttributeView(folder, PosixFileAttributeView.class) : null;
        PosixFileAttributes found = view == null ? null : view.readAttributes();
        // Root opens the files of all users. It also owns many volumes that other users write to.
        this.wanted = found == null || found.owner().getName().equals("root") ? null : found;
        this.foreignBefore = foreign();
    }

    /**
     * Notes the owners before a command changes a member. The owner of the directory {@code member} counts.
     *
     * @param log directory of the log, if it is elsewhere
     */
    static Ownership ofMember(Path data, @Nullable Path log) {
        try {
            return new Ownership(DataDir.member(data), data.resolve("member"), log);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the owner of " + data, e);
        }
    }

    /** Notes the owners before a command adds a file to a folder. */
    static Ownership ofFolder(Path folder) {
        try {
            return new Ownership(folder, folder, null);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the owner of " + folder, e);
        }
    }

    /**
     * Checks that this process is the owner, or may give files to the owner.
     *
     * @throws IllegalArgumentException if neither is true
     */
    Ownership require() {
        PosixFileAttributes owner = wanted;
        if (owner == null || owner.owner().getName().equals(System.getProperty("user.name"))) {
            return this;
        }
        Path probe = folder.resolve(PROBE);
        try {
            Files.deleteIfExists(probe);
            DurableFiles.createPrivateFile(probe);
            try {
                give(probe, owner);
            } finally {
                Files.deleteIfExists(probe);
            }
            return this;
        } catch (IOException e) {
            String name = owner.owner().getName();
            throw new IllegalArgumentException(
                    "cannot create files for the user " + name + " in " + folder + " (" + FailureText.of(e)
                            + "): run the command as " + name + ", on a file system that is writable",
                    e);
        }
    }

    /** Gives the files that were created so far to the owner. */
    void keep() {
        try {
            giveNewFiles();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot give the new files in " + folder + " to its owner", e);
        }
    }

    /**
     * Gives a new member to the owner of the member that it replaces, or else to the owner of the data directory. That
     * owner may also have opened the directory to a user that cannot give files away, which is no error.
     *
     * @param made directory that holds only the new member
     * @param log directory of its log, if it is elsewhere
     */
    static void giveNewMember(Path data, Path made, @Nullable Path log) {
        Path old = data.resolve("member");
        try {
            Ownership all = new Ownership(Files.exists(old) ? old : data, made, log);
            all.foreignBefore.clear();
            all.giveNewFiles();
        } catch (FileSystemException e) {
            // only root may give files away
        } catch (IOException e) {
            throw new UncheckedIOException("cannot give " + made + " to the owner of " + data, e);
        }
    }

    private void giveNewFiles() throws IOException {
        PosixFileAttributes owner = wanted;
        for (Path file : foreign()) {
            if (owner != null && !foreignBefore.contains(file) && Files.exists(file)) {
                give(file, owner);
            }
        }
    }

    private static void give(Path file, PosixFileAttributes owner) throws IOException {
        PosixFileAttributeView view =
                Files.getFileAttributeView(file, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        if (!view.getOwner().equals(owner.owner())) {
            view.setOwner(owner.owner());
            view.setGroup(owner.group());
        }
    }

    /** Returns the files and directories of other users. Follows links, because a store may be on another disk. */
    private Set<Path> foreign() throws IOException {
        Set<Path> found = new HashSet<>();
        PosixFileAttributes owner = wanted;
        if (owner == null) {
            return found;
        }
        SimpleFileVisitor<Path> visitor = new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path entry, BasicFileAttributes attributes) throws IOException {
                return visitFile(entry, attributes);
            }

            @Override
            public FileVisitResult visitFile(Path entry, BasicFileAttributes attributes) throws IOException {
                try {
                    if (!Files.getOwner(entry, LinkOption.NOFOLLOW_LINKS).equals(owner.owner())) {
                        found.add(entry);
                    }
                } catch (NoSuchFileException e) {
                    // an engine has deleted it meanwhile
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path entry, IOException failure) {
                return FileVisitResult.CONTINUE; // missing, or not ours to read, like lost+found
            }
        };
        for (Path tree : trees) {
            Files.walkFileTree(tree, Set.of(FileVisitOption.FOLLOW_LINKS), Integer.MAX_VALUE, visitor);
        }
        return found;
    }

    @Override
    public void close() {
        keep();
    }
}
