/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that the defects of {@code dev/test/defects} still apply: the context and the removed lines of each patch must
 * exist in the sources.
 */
final class DefectsTest {
    private static final Path TOP = Path.of("..");

    @Test
    void eachPatchStillApplies() throws IOException {
        List<Path> patches;
        try (Stream<Path> files = Files.walk(TOP.resolve("dev/test/defects"))) {
            patches = files.filter(Files::isRegularFile).sorted().toList();
        }
        assertThat(patches).hasSizeGreaterThanOrEqualTo(10);
        for (Path patch : patches) {
            String source = "";
            List<String> before = new ArrayList<>();
            for (String line : Files.readAllLines(patch)) {
                if (line.startsWith("--- a/") || line.startsWith("@@")) {
                    assertHolds(patch, source, before);
                }
                if (line.startsWith("--- a/")) {
                    source = Files.readString(TOP.resolve(line.substring("--- a/".length())));
                } else if (line.startsWith(" ") || (line.startsWith("-") && !line.startsWith("--- "))) {
                    before.add(line.substring(1));
                }
            }
            assertHolds(patch, source, before);
        }
    }

    private static void assertHolds(Path patch, String source, List<String> before) {
        if (!before.isEmpty()) {
            assertThat(source).as("%s applies", patch).contains(String.join("\n", before) + "\n");
            before.clear();
        }
    }
}
