/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.quorate.api.signatures.Signatures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.junit.jupiter.api.Test;

/** The rules that the module tests checks for the other modules, and the code of the manual. */
class ModuleRulesTest {
    private static final JavaClasses MODULE = new ClassFileImporter()
            .importUrl(TestCluster.class.getProtectionDomain().getCodeSource().getLocation());
    private static final Path ROOT = Path.of("..", "..");
    private static final Path RELEASED = ROOT.resolve("checks/offered-api-junit.txt");

    private static boolean isOffered(Class<?> type) {
        return type.getNestHost().isAnnotationPresent(API.class)
                && !Signatures.isInternal(type.getNestHost())
                && !Signatures.isInternal(type);
    }

    private static boolean isOfAnotherModule(JavaClass type) {
        return type.getName().matches("dev\\.quorate\\.(?!junit\\.).*");
    }

    @Test
    void usesOnlyTheOfferedApi() {
        assertThat(MODULE.stream()
                        .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                        .map(Dependency::getTargetClass)
                        .map(JavaClass::getBaseComponentType)
                        .filter(ModuleRulesTest::isOfAnotherModule))
                .isNotEmpty()
                .allMatch(type -> isOffered(type.reflect()));
        assertThat(MODULE.stream()
                        .flatMap(type -> type.getCodeUnitAccessesFromSelf().stream())
                        .filter(access -> isOfAnotherModule(access.getTargetOwner()))
                        .flatMap(access -> access.getTarget().resolveMember().stream()))
                .isNotEmpty()
                .noneMatch(member -> member.tryGetAnnotationOfType(API.class)
                        .filter(mark -> mark.status() == API.Status.INTERNAL)
                        .isPresent());
    }

    /** {@code -Dapi.record=true} rewrites the list. */
    @Test
    void keepsAndListsEveryOfferedSignature() throws IOException {
        Map<String, Set<String>> current = new TreeMap<>();
        MODULE.stream()
                .filter(type -> type.getModifiers().contains(JavaModifier.PUBLIC))
                .<Class<?>>map(JavaClass::reflect)
                .forEach(type -> {
                    assertThat(isOffered(type)).as("the mark of %s", type).isTrue();
                    current.put(Signatures.name(type), Signatures.of(type));
                });
        List<String> lines = Stream.concat(
                        Files.readAllLines(RELEASED).stream().limit(1),
                        current.entrySet().stream()
                                .flatMap(type -> type.getValue().stream().map(fact -> type.getKey() + " " + fact)))
                .toList();
        if (Boolean.getBoolean("api.record")) {
            Files.write(RELEASED, lines);
        }
        assertThat(lines)
                .as(
                        "restore what the user docs show, or give the changelog an upgrade step; then pass -Dapi.record=true")
                .containsExactlyInAnyOrderElementsOf(Files.readAllLines(RELEASED));
    }

    @Test
    void showsOnlyCodeOfTheExample() throws IOException {
        StringBuilder example = new StringBuilder();
        try (Stream<Path> sources = Files.list(ROOT.resolve("examples/junit/src/test/java/example"))) {
            for (Path source : sources.toList()) {
                example.append(Files.readString(source));
            }
        }
        assertThat(Pattern.compile("(?s)```java\\R(.*?)```")
                        .matcher(Files.readString(ROOT.resolve("docs/java/testing.md")))
                        .results())
                .filteredOn(block -> !block.group(1).startsWith("@SpringBootTest")) // that example has no Spring
                .isNotEmpty()
                .allSatisfy(block -> assertThat(example).containsIgnoringWhitespaces(block.group(1)));
    }
}
