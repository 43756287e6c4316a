/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.junit.jupiter.api.Test;

/** The rules of the project, which the module tests cannot check without Spring, and the truth of the documents. */
class ModuleRulesTest {
    private static final JavaClasses MODULE = new ClassFileImporter()
            .importUrl(QuorateProperties.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation());
    private static final Path ROOT = Path.of("..", "..");
    private static final Path GUIDE = ROOT.resolve("docs/java/spring-boot.md");
    private static final Path REFERENCE = ROOT.resolve("docs/java/spring-configuration.md");

    private static API.Status status(Class<?> type) {
        API mark = type.getNestHost().getAnnotation(API.class);
        assertThat(mark).as("the mark of %s", type).isNotNull();
        return mark.status();
    }

    @Test
    void offersOnlyTheEventAndTheLockProvider() {
        assertThat(MODULE.stream().filter(type -> type.getModifiers().contains(JavaModifier.PUBLIC)))
                .filteredOn(type -> status(type.reflect()) != API.Status.INTERNAL)
                .extracting(JavaClass::getSimpleName)
                .containsExactlyInAnyOrder("QuorateConfigChangedEvent", "QuorateLockProvider");
    }

    @Test
    void usesOnlyThePublicApi() {
        assertThat(MODULE.stream()
                        .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                        .map(Dependency::getTargetClass)
                        .map(JavaClass::getBaseComponentType)
                        .filter(type -> type.getName().matches("dev\\.quorate\\.(?!spring\\.).*")))
                .isNotEmpty()
                .allMatch(type -> status(type.reflect()) != API.Status.INTERNAL);
    }

    private static Stream<String> properties(String prefix, Class<?> record) {
        return Arrays.stream(record.getRecordComponents()).flatMap(component -> {
            String name = prefix + "."
                    + component.getName().replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT);
            return component.getType().isRecord() ? properties(name, component.getType()) : Stream.of(name);
        });
    }

    private static List<String> find(String pattern, Path file) throws IOException {
        return Pattern.compile(pattern)
                .matcher(Files.readString(file))
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    @Test
    void describesEachProperty() throws IOException {
        List<String> names = Stream.of(
                        properties("quorate", QuorateProperties.class),
                        properties("quorate.discovery", DiscoveryProperties.class),
                        Stream.of("quorate.shedlock.enabled", "quorate.shedlock.prefix"))
                .flatMap(group -> group)
                .toList();
        assertThat(find(
                        "\"(quorate\\.[^\"]+)\", \"type\"",
                        Path.of("src/main/resources/META-INF/spring-configuration-metadata.json")))
                .containsExactlyInAnyOrderElementsOf(names);
        assertThat(find("`(quorate\\.[a-z.-]+)`", REFERENCE)).hasSameElementsAs(names);
        assertThat(find("`(quorate\\.[a-z.-]+)`", GUIDE)).isSubsetOf(names);
    }

    @Test
    void showsOnlyCodeOfTheExample() throws IOException {
        Path sources = ROOT.resolve("examples/spring-boot/src/main/java/example");
        String example = Files.readString(sources.resolve("ReportJob.java"))
                + Files.readString(sources.resolve("Application.java"))
                + Files.readString(Path.of("src/test/java/dev/quorate/spring/GuideTest.java"))
                + Files.readString(Path.of("src/test/java/dev/quorate/spring/SecondBeanTest.java"));
        for (Path page : List.of(GUIDE, REFERENCE)) {
            assertThat(find("(?s)```java\n(.*?)```", page))
                    .isNotEmpty()
                    .allSatisfy(block -> assertThat(example).containsIgnoringWhitespaces(block));
        }
    }
}
