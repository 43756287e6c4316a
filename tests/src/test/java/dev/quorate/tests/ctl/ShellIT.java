/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Runs {@code quoratectl shell} without a terminal. */
class ShellIT {
    @Test
    void appliesItsGlobalFlagsToEachCommandThatDoesNotSetThem() throws IOException, InterruptedException {
        try (EmbeddedMember member =
                EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start()) {
            Program shell = Program.run(List.of(
                    "sh",
                    "-c",
                    "printf 'put k v\\nget k\\nget k --hex=false\\n' | \"$0\" --endpoints \"$1\" shell --hex",
                    TestPrograms.quorate().resolveSibling("../bin/quoratectl").toString(),
                    member.clientUrls().get(0)));

            assertThat(shell).isEqualTo(new Program(0, "OK\n\\x6b\n\\x76\nk\nv\n", ""));
        }
    }
}
