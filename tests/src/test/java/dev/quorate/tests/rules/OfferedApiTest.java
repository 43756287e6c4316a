/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.rules;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.quorate.api.signatures.Signatures;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the offered API changes only on purpose. A type is offered if it is public and its mark is not
 * {@code INTERNAL}. {@code -Dapi.record=true} rewrites the list.
 */
@Tag("slow")
class OfferedApiTest {
    private static final Path RELEASED = Path.of("..", "checks", "offered-api.txt");
    private static final Pattern OUR_TYPE =
            Pattern.compile("\\b(?!javax?\\.|org\\.)(?<!\\.)([a-z][a-z0-9]*\\.)+[A-Z][\\w$]*");

    private static final List<Class<?>> PUBLIC = new ClassFileImporter()
                    .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                    .withImportOption(location -> !location.contains("-tests.jar")
                            && !location.contains("/quorate/shaded/")
                            && !location.matches(Pattern.compile(".*/wire/(\\w+pb|peer)/.*")))
                    .importPackages("dev.quorate")
                    .stream()
                    .filter(type -> type.getModifiers().contains(JavaModifier.PUBLIC))
                    .<Class<?>>map(JavaClass::reflect)
                    .toList();

    private final SortedMap<String, SortedSet<String>> current = new TreeMap<>();

    OfferedApiTest() {
        PUBLIC.stream()
                .filter(OfferedApiTest::isOffered)
                .forEach(type -> current.put(Signatures.name(type), Signatures.of(type)));
    }

    private static boolean isOffered(Class<?> type) {
        if (!Modifier.isPublic(type.getModifiers()) || Signatures.isInternal(type)) {
            return false;
        }
        return type.getEnclosingClass() == null
                ? type.isAnnotationPresent(API.class)
                : isOffered(type.getEnclosingClass());
    }

    @Test
    void keepsEveryListedSignature() throws IOException {
        recordIfAsked();
        SortedMap<String, SortedSet<String>> released = read(RELEASED);
        assertThat(released).containsKeys("server.embed.EmbeddedMember", "api.inbound.Kv", "raft.spi.PeerTransport");
        List<String> broken =
                lines(released, (type, fact) -> !Signatures.holds(fact, current.getOrDefault(type, new TreeSet<>())));
        assertThat(broken)
                .as(
                        "signatures that are gone: restore those that the user docs show, or give the changelog an upgrade step; then pass -Dapi.record=true")
                .isEmpty();
    }

    @Test
    void listsEveryOfferedSignature() throws IOException {
        recordIfAsked();
        SortedMap<String, SortedSet<String>> released = read(RELEASED);
        assertThat(lines(
                        current,
                        (type, fact) ->
                                !released.getOrDefault(type, new TreeSet<>()).contains(fact)))
                .as("new signatures: mark their types INTERNAL, or pass -Dapi.record=true")
                .isEmpty();
    }

    @Test
    void marksEveryPublicType() {
        assertThat(PUBLIC)
                .filteredOn(type -> type.getEnclosingClass() == null && type.getAnnotation(API.class) == null)
                .isEmpty();
    }

    @Test
    void namesOnlyOfferedTypesInOfferedSignatures() {
        assertThat(lines(
                        current,
                        (type, fact) -> OUR_TYPE.matcher(fact)
                                .results()
                                .map(MatchResult::group)
                                .anyMatch(name -> !current.containsKey(name))))
                .isEmpty();
    }

    private interface Filter {
        boolean accepts(String type, String fact);
    }

    private static List<String> lines(Map<String, SortedSet<String>> types, Filter filter) {
        List<String> lines = new ArrayList<>();
        types.forEach((type, facts) -> facts.stream()
                .filter(fact -> filter.accepts(type, fact))
                .forEach(fact -> lines.add(type + " " + fact)));
        return lines;
    }

    private static SortedMap<String, SortedSet<String>> read(Path file) throws IOException {
        SortedMap<String, SortedSet<String>> types = new TreeMap<>();
        SortedSet<String> facts = new TreeSet<>();
        for (String line : Files.readAllLines(file)) {
            if (line.startsWith(" ")) {
                facts.add(line.strip());
            } else if (!line.isEmpty() && !line.startsWith("#")) {
                facts = types.computeIfAbsent(line, type -> new TreeSet<>());
            }
        }
        return types;
    }

    private void recordIfAsked() throws IOException {
        if (!Boolean.getBoolean("api.record")) {
            return;
        }
        Stream<String> header = Files.readAllLines(RELEASED).stream().takeWhile(line -> line.startsWith("#"));
        Stream<String> body = current.entrySet().stream()
                .flatMap(type -> Stream.concat(
                        Stream.of(type.getKey()), type.getValue().stream().map(fact -> "  " + fact)));
        Files.write(RELEASED, Stream.concat(header, body).toList());
    }
}
