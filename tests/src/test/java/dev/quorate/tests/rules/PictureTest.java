/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps the picture that opens {@code docs/architecture.md} true. */
class PictureTest {
    private static final Path TOP = Path.of("..");
    private static final List<String> NOT_DRAWN = List.of("bom", "checks", "tests", "bench");

    private final Map<String, Path> folders = new HashMap<>();
    private final Map<String, String> modulesOfArtifacts = new HashMap<>();
    private final Map<String, Integer> rows = new HashMap<>();
    private final List<String[]> put = new ArrayList<>();

    PictureTest() throws IOException {
        for (String folder : matches("<module>([^<]+)", TOP.resolve("pom.xml"))) {
            String module = folder.substring(folder.lastIndexOf('/') + 1);
            folders.put(module, TOP.resolve(folder));
            Path pom = TOP.resolve(folder).resolve("pom.xml");
            modulesOfArtifacts.put(
                    matches("(?m)^  <artifactId>quorate-([^<]+)", pom).get(0), module);
        }
        NOT_DRAWN.forEach(folders::remove);
        int row = 0;
        for (String line : matches("(?m)^(.*[│▼].*)$", TOP.resolve("docs/architecture.md"))) {
            String[] sides = line.split("[│▼] *");
            List<String> words = List.of(sides[0].split(" +"));
            row += words.get(0).isEmpty() ? 0 : 1;
            for (String module : words.subList(1, words.size())) {
                rows.put(module, row);
            }
            if (sides.length > 1) {
                put.add(sides[1].split("[ .]+"));
            }
        }
    }

    private static List<String> matches(String pattern, Path file) throws IOException {
        return Pattern.compile(pattern)
                .matcher(Files.readString(file))
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    @Test
    void showsEachModuleNoLowerThanThoseThatItUses() throws IOException {
        assertThat(rows.keySet()).containsExactlyInAnyOrderElementsOf(folders.keySet());
        String dependency = "<dependency><groupId>dev.quorate</groupId><artifactId>quorate-([\\w-]+)<(?!.*>test<)";
        for (Map.Entry<String, Path> module : folders.entrySet()) {
            for (String used : matches(dependency, module.getValue().resolve("pom.xml"))) {
                assertThat(rows.get(modulesOfArtifacts.get(used)))
                        .as("row of %s, which %s uses", used, module.getKey())
                        .isGreaterThanOrEqualTo(rows.get(module.getKey()));
            }
        }
    }

    @Test
    void namesMethodsThatExistInTheirModules() throws IOException {
        assertThat(put).hasSizeGreaterThan(5);
        for (String[] step : put) {
            Path sources = folders.getOrDefault(step[0], TOP.resolve(step[0])).resolve("src/main/java");
            try (Stream<Path> files = Files.walk(sources)) {
                assertThat(files.filter(file -> file.endsWith(step[1] + ".java")))
                        .as("%s in %s", step[1], step[0])
                        .singleElement()
                        .satisfies(file -> assertThat(file).content().containsPattern("public .* " + step[2] + "\\("));
            }
        }
    }
}
