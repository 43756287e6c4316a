/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each link of a document, and each page that a program or a script names, exists. */
class LinksTest {
    private static final Path TOP = Path.of("..");
    private static final Pattern LINK = Pattern.compile("]\\((?!\\w+:)([^)#\\s]*)#?([^)\\s]*)\\)");
    private static final Pattern PAGE = Pattern.compile("\\b(docs/[\\w/-]+\\.md)#?([\\w-]*)");

    @Test
    void allResolve() throws IOException {
        List<String> broken = new ArrayList<>();
        int checked = 0;
        for (Path file : files(TOP)) {
            boolean document = file.toString().endsWith(".md");
            String text = new String(Files.readAllBytes(file), UTF_8);
            for (MatchResult link :
                    (document ? LINK : PAGE).matcher(text).results().toList()) {
                String path = link.group(1);
                Path target = path.isEmpty() ? file : document ? file.resolveSibling(path) : TOP.resolve(path);
                checked++;
                if (!Files.exists(target) || (!link.group(2).isEmpty() && !hasHeading(target, link.group(2)))) {
                    broken.add(file + ": " + link.group());
                }
            }
        }
        assertThat(broken).isEmpty();
        assertThat(checked).isGreaterThan(100);
    }

    private static boolean hasHeading(Path page, String anchor) throws IOException {
        return Files.readAllLines(page).stream()
                .filter(line -> line.matches("#+ .*"))
                .map(line -> line.toLowerCase(Locale.ROOT).replaceAll("^#+ |[^\\w -]", ""))
                .anyMatch(heading -> heading.replace(' ', '-').equals(anchor));
    }

    private static List<Path> files(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            return List.of(path);
        }
        List<Path> all = new ArrayList<>();
        try (Stream<Path> entries = Files.list(path)) {
            for (Path entry : entries.toList()) {
                if (!String.valueOf(entry.getFileName()).matches("\\..*|target|node_modules|.*\\.etcd")) {
                    all.addAll(files(entry));
                }
            }
        }
        return List.copyOf(all);
    }
}
