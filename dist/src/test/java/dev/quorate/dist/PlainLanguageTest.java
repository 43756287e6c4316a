/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Counts expressions of {@code checks/plain-language.txt} in the comments of each module, in the documents, and in the
 * build files and scripts. The count of a module may not exceed the one in {@code checks/plain-language-counts.txt}.
 */
class PlainLanguageTest {
    private static final Path TOP = Path.of("..").toAbsolutePath().normalize();
    private static final List<Path> SOURCES = sourcesBelow(TOP).toList();

    /** Strings and characters come first, so that a comment sign in them does not begin a comment. */
    private static final Pattern TOKEN = Pattern.compile(
            "\"\"\"(?:\\\\.|[^\\\\\"]++|\"(?!\"\"))*+\"\"\"|\"(?:\\\\.|[^\"\\\\\\n])*+\"|'(?:\\\\.|[^'\\\\\\n])*+'"
                    + "|(?<comment>//[^\\n]*+|/\\*(?:[^*]|\\*(?!/))*+\\*/)");

    private static final Pattern LINE_BREAK_IN_COMMENT = Pattern.compile("\\s*\\n\\s*(?:\\*(?!/))? ?");

    @TestFactory
    Stream<DynamicTest> usesFewerUnwantedExpressionsThanAllowed() throws IOException {
        List<Pattern> unwanted = lines("plain-language.txt")
                .map(line -> Pattern.compile(line, Pattern.CASE_INSENSITIVE))
                .toList();
        Map<String, Integer> allowed = new HashMap<>();
        lines("plain-language-counts.txt").forEach(line -> {
            String[] words = line.split(" +", 3);
            allowed.put(words[0], Integer.parseInt(words[1]));
        });
        List<String> places = new ArrayList<>(List.of("docs", "build", "integrations"));
        try (Stream<Path> folders = Files.list(TOP)) {
            folders.filter(folder -> Files.exists(folder.resolve("pom.xml")))
                    .filter(folder -> Files.exists(folder.resolve("src")))
                    .forEach(folder -> places.add(String.valueOf(folder.getFileName())));
        }
        return places.stream()
                .sorted()
                .map(place -> DynamicTest.dynamicTest(place, () -> {
                    List<String> found = find(place, unwanted);
                    assertThat(found)
                            .as("expressions in %s", place)
                            .hasSizeLessThanOrEqualTo(allowed.getOrDefault(place, 0));
                }));
    }

    private static Stream<String> lines(String file) throws IOException {
        return Files.readAllLines(TOP.resolve("checks").resolve(file)).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"));
    }

    private static List<String> find(String place, List<Pattern> unwanted) {
        List<String> found = new ArrayList<>();
        for (Path file : files(place)) {
            for (String text : texts(file)) {
                for (Pattern expression : unwanted) {
                    Matcher matcher = expression.matcher(text);
                    while (matcher.find()) {
                        found.add(TOP.relativize(file) + ": " + matcher.group() + " in: " + text.strip());
                    }
                }
            }
        }
        return found;
    }

    private static List<Path> files(String place) {
        return switch (place) {
            case "docs" -> glob("{*.md,docs/**.md}");
            case "build" ->
                glob(
                        "{pom.xml,*/pom.xml,*/*/pom.xml,checks/checkstyle.xml,checks/forbidden*,.ci/*,dev/*,quorate*,dist/src/main/launch/*}");
            case "integrations" -> glob("{integrations,examples}/*/src/**.{java,md,json}");
            default -> glob(place + "/src/**.{java,md}");
        };
    }

    private static List<Path> glob(String pattern) {
        PathMatcher matcher = TOP.getFileSystem().getPathMatcher("glob:" + pattern);
        return SOURCES.stream()
                .filter(file -> matcher.matches(TOP.relativize(file)))
                .toList();
    }

    /** Returns all files below a directory, without build output and Git's own files. */
    private static Stream<Path> sourcesBelow(Path folder) {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries
                    .filter(entry -> !entry.endsWith("target") && !entry.endsWith(".git"))
                    .sorted()
                    .toList()
                    .stream()
                    .flatMap(entry -> Files.isDirectory(entry) ? sourcesBelow(entry) : Stream.of(entry));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> texts(Path file) {
        try {
            if (!file.toString().endsWith(".java")) {
                return Files.readAllLines(file);
            }
            List<String> comments = new ArrayList<>();
            Matcher tokens = TOKEN.matcher(Files.readString(file));
            while (tokens.find()) {
                String comment = tokens.group("comment");
                if (comment != null) {
                    comments.add(LINE_BREAK_IN_COMMENT.matcher(comment).replaceAll(" "));
                }
            }
            return comments;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
