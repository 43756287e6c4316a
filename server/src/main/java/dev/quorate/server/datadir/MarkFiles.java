/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.boot.BootException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The marks in the directory {@code member}, which is null for a member in memory. */
@API(status = API.Status.INTERNAL)
public record MarkFiles(@Nullable Path member) implements Marks {
    @Override
    public Optional<String> read(String name) {
        try {
            return member == null || Files.notExists(member.resolve(name))
                    ? Optional.empty()
                    : Optional.of(new String(Files.readAllBytes(member.resolve(name)), UTF_8));
        } catch (IOException e) {
            throw new BootException("cannot read " + place(name) + ": " + FailureText.of(e), e);
        }
    }

    @Override
    public void write(String name, String text) {
        try {
            if (member != null && !read(name).equals(Optional.of(text))) {
                DurableFiles.write(member.resolve(name), text.getBytes(UTF_8));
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
