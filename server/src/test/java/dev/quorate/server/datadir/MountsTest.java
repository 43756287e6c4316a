/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class MountsTest {
    @Test
    @EnabledOnOs(OS.LINUX)
    void findsALinkWhoseNameIsNotInTheCharsetOfTheLocale(@TempDir Path member) throws IOException {
        Path latin1 = Path.of(URI.create(member.toUri() + "caf%E9"));
        Files.createSymbolicLink(latin1, Path.of("elsewhere"));

        assertThat(Mounts.in(member)).containsExactly(latin1);
    }
}
