/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.apiguardian.api.API;

/**
 * New data of a member that replaces its old data, which is kept.
 *
 * <pre>
 * DATA/importing.tmp/member/   the new data while it is written
 * DATA/member.v2/              the old data after the replacement
 * </pre>
 *
 * <p>Two renames replace the data: {@code member} to {@code member.v2}, then {@code importing.tmp/member} to
 * {@code member}. If the process ends between them, the next one that opens the data directory does the second one.
 */
@API(status = API.Status.INTERNAL)
public final class MemberReplacement {
    private static final String WRITING = "importing.tmp";
    private static final String MEMBER = "member";
    private static final String KEPT = "member.v2";

    private MemberReplacement() {}

    public static Path writing(Path data) {
        return data.resolve(WRITING);
    }

    public static Path kept(Path data) {
        return data.resolve(KEPT);
    }

    /** Returns the directory of the member: the new one if a replacement was interrupted. Changes nothing. */
    public static Path current(Path data) {
        Path member = data.resolve(MEMBER);
        Path made = writing(data).resolve(MEMBER);
        return !Files.exists(member) && Files.exists(kept(data)) && Files.exists(made) ? made : member;
    }

    /** Replaces the data. The new data must be durable and closed. */
    public static void commit(Path data) throws IOException {
        Path member = data.resolve(MEMBER);
        requireDirectory(writing(data).resolve(MEMBER));
        if (Files.exists(member)) {
            DurableFiles.replace(member, kept(data));
        }
        complete(data); // a starting member may have done that
        requireDirectory(member);
    }

    private static void requireDirectory(Path member) throws NoSuchFileException {
        if (!Files.isDirectory(member)) {
            throw new NoSuchFileException(member.toString(), null, "the new data is missing");
        }
    }

    /** Completes a replacement that was interrupted. Does nothing otherwise. */
    public static void resume(Path data) throws IOException {
        if (!Files.exists(data.resolve(MEMBER)) && Files.exists(kept(data))) {
            complete(data);
        }
    }

    private static void complete(Path data) throws IOException {
        Path made = writing(data).resolve(MEMBER);
        if (Files.exists(made)) {
            DurableFiles.replace(made, data.resolve(MEMBER));
        }
    }
}
