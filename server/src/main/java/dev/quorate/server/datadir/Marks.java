/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.boot.BootException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The small files in the directory {@code member} that a startup consults. Each write is atomic and durable. The
 * methods throw {@link dev.quorate.server.boot.BootException} if the disk fails.
 */
@API(status = API.Status.INTERNAL)
public interface Marks {
    /** Says how the data came to be. */
    String ORIGIN = "origin";

    /** The content of {@link #ORIGIN} after a restore. */
    String RESTORED = "restored";

    /** Exists if the last startup had {@code --force-new-cluster}, or after a restore of several members. */
    String FORCED = "forced";

    /** Exists if a peer has proved that this member has bootstrapped its cluster a second time. */
    String SPLIT_BRAIN = "split-brain";

    Optional<String> read(String name);

    void write(String name, String text);

    void delete(String name);

    /** Names a mark in a message. */
    String place(String name);

    /** Records a restore. If it counts as forced, the first startup skips {@code --force-new-cluster}. */
    default void recordRestore(boolean countsAsForced) {
        write(ORIGIN, RESTORED);
        if (countsAsForced) {
            write(FORCED, "");
        }
    }

    /** The marks in the directory {@code member}, which is null for a member in memory. */
    record InDirectory(@Nullable Path member) implements Marks {
        @Override
        public Optional<String> read(String name) {
            try {
                return member == null || Files.notExists(member.resolve(name))
                        ? Optional.empty()
                        : Optional.of(new String(Files.readAllBytes(member.resolve(name)), StandardCharsets.UTF_8));
            } catch (IOException e) {
                throw new BootException("cannot read " + place(name) + ": " + FailureText.of(e), e);
            }
        }

        @Override
        public void write(String name, String text) {
            try {
                if (member != null && !read(name).equals(Optional.of(text))) {
                    DurableFiles.write(member.resolve(name), text.getBytes(StandardCharsets.UTF_8));
                }
            } catch (IOException e) {
                throw new BootException("cannot write " + place(name) + ": " + FailureText.of(e), e);
            }
        }

        @Override
        public void delete(String name) {
            try {
                if (member != null) {
                    Files.deleteIfExists(member.resolve(name));
                }
            } catch (IOException e) {
                throw new BootException("cannot delete " + place(name) + ": " + FailureText.of(e), e);
            }
        }

        @Override
        public String place(String name) {
            return member == null ? name : member.resolve(name).toString();
        }
    }
}
