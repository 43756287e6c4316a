/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.text.FailureText;
import dev.quorate.api.url.MemberUrl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;

/** Files of Unix domain sockets. */
final class SocketFiles {
    private SocketFiles() {}

    /**
     * Removes socket files that a killed process has left at the listen addresses.
     *
     * @param urls listen URLs; those without a socket file are ignored
     */
    static void removeStale(List<String> urls) {
        for (String url : urls) {
            MemberUrl parsed = MemberUrl.parse(url);
            if (parsed.isUnix()) {
                removeStale(Path.of(parsed.address()));
            }
        }
    }

    /**
     * Checks that a socket can be created, without changing a file.
     *
     * @param dataDir the data directory, which the member creates with its parents before the socket
     */
    static void checkCreatable(Path file, Path dataDir) throws IOException {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS) && !isSocket(file)) {
            throw new IOException("the file exists and is not a socket");
        }
        Path directory = file.toAbsolutePath().resolveSibling("");
        if (Files.isDirectory(directory)) {
            if (!Files.isWritable(directory)) {
                throw new IOException("the directory " + directory + " is not writable");
            }
        } else if (!dataDir.toAbsolutePath().normalize().startsWith(directory.normalize())) {
            throw new IOException("the directory " + directory + " does not exist");
        }
    }

    private static boolean isSocket(Path file) throws IOException {
        return Files.exists(file, LinkOption.NOFOLLOW_LINKS)
                && Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                        .isOther();
    }

    private static void removeStale(Path file) {
        try {
            if (isSocket(file)) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new BootException("cannot remove the old socket " + file + ": " + FailureText.of(e), e);
        }
    }
}
