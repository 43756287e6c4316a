/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks what the compiler cannot: that a module offers and finds the same on the module path as on the class path. */
class ModuleDescriptorTest {
    private static final Path TOP = Path.of("..");
    private static final String SOURCES = "src/main/java";
    private static final String SERVICES = "src/main/resources/META-INF/services";
    private static final Map<Path, Set<String>> IMPORTS = modules()
            .filter(ModuleDescriptorTest::isLibrary)
            .collect(Collectors.toMap(module -> module, ModuleDescriptorTest::importedPackages));

    /** These belong to the standalone programs. An application can add any other library. */
    private static final Set<String> STANDALONE = Set.of("ctl", "discovery", "migrate-v2", "proxy", "tracing");

    /** The packages without offered types that are exported to all modules. */
    private static final Set<String> EXCEPTIONS = Set.of(
            "dev.quorate.api.memory",
            "dev.quorate.api.message",
            "dev.quorate.api.rpc",
            "dev.quorate.api.text",
            "dev.quorate.api.url",
            "dev.quorate.files",
            "dev.quorate.logging",
            "dev.quorate.recipe",
            "dev.quorate.spi");

    private static Stream<Path> modules() {
        return matches("<module>([^<]+)", read(TOP.resolve("pom.xml"))).stream().map(TOP::resolve);
    }

    static Stream<Path> described() {
        return modules().filter(module -> Files.exists(descriptor(module)));
    }

    @ParameterizedTest
    @MethodSource("described")
    void keepsTheNameOfTheModule(Path module) {
        assertThat(matches("(?m)^module ([\\w.]+)", read(descriptor(module)))).containsExactly(moduleName(module));
    }

    @ParameterizedTest
    @MethodSource("described")
    void providesWhatTheServiceFilesName(Path module) {
        List<String> registered = list(module.resolve(SERVICES))
                .map(file -> file.getFileName() + " with " + String.join(", ", matches("(?m)^([\\w.]+)", read(file))))
                .toList();
        assertThat(directives(module, "provides")).containsExactlyInAnyOrderElementsOf(registered);
    }

    @ParameterizedTest
    @MethodSource("described")
    void usesEachServiceThatItLooksUp(Path module) {
        String code = sources(module).map(ModuleDescriptorTest::read).collect(Collectors.joining());
        List<String> literals = matches("(\\w+)\\.class\\b", code);
        List<String> lookedUp = modules()
                .flatMap(provider -> list(provider.resolve(SERVICES)))
                .map(file -> String.valueOf(file.getFileName()))
                .filter(service -> literals.contains(service.substring(service.lastIndexOf('.') + 1)))
                .toList();
        assertThat(lookedUp).isSubsetOf(directives(module, "uses"));
    }

    @ParameterizedTest
    @MethodSource("described")
    void exportsToEverybodyOnlyThePackagesWithOfferedTypesAndTheExceptions(Path module) {
        Stream<String> exceptions = EXCEPTIONS.stream().filter(name -> Files.exists(packageInfo(module, name)));
        assertThat(directives(module, "exports"))
                .filteredOn(export -> !export.contains(" to "))
                .containsExactlyInAnyOrderElementsOf(
                        Stream.concat(offeredPackages(module), exceptions).toList());
    }

    /**
     * No list of modules reaches a jar without a descriptor reliably: Surefire leaves it on the class path, and its
     * shaded copy has another name.
     */
    @Test
    void makesAnExceptionOfEachInternalPackageThatAJarWithoutDescriptorNeeds() {
        List<String> offered =
                described().flatMap(ModuleDescriptorTest::offeredPackages).toList();
        Stream<String> needed = IMPORTS.entrySet().stream()
                .filter(library -> !Files.exists(descriptor(library.getKey())))
                .filter(library ->
                        !STANDALONE.contains(String.valueOf(library.getKey().getFileName())))
                .flatMap(library -> library.getValue().stream())
                .distinct()
                .filter(name -> !offered.contains(name))
                .filter(name -> described().anyMatch(module -> Files.exists(packageInfo(module, name))));
        assertThat(needed).containsExactlyInAnyOrderElementsOf(EXCEPTIONS);
    }

    /** The compiler checks this only for a module with a descriptor. An automatic module would fail when it runs. */
    @ParameterizedTest
    @MethodSource("described")
    void exportsEachPackageToTheLibrariesThatImportIt(Path module) {
        List<String> exports = directives(module, "exports");
        List<String> missing = new ArrayList<>();
        IMPORTS.forEach((library, packages) -> packages.stream()
                .filter(name -> !library.equals(module) && Files.exists(packageInfo(module, name)))
                .filter(name -> exports.stream().noneMatch(export -> reaches(export, name, library)))
                .forEach(name -> missing.add(name + " to " + moduleName(library))));
        assertThat(missing).isEmpty();
    }

    private static boolean reaches(String export, String name, Path library) {
        List<String> words = List.of(export.split(",? "));
        return words.get(0).equals(name) && (words.size() == 1 || words.lastIndexOf(moduleName(library)) > 0);
    }

    private static Path packageInfo(Path module, String name) {
        return module.resolve(SOURCES).resolve(name.replace('.', '/')).resolve("package-info.java");
    }

    private static String moduleName(Path module) {
        return matches("<module.name>([^<]+)", read(module.resolve("pom.xml"))).get(0);
    }

    private static boolean isLibrary(Path module) {
        return matches("<artifactId>quorate-([\\w-]+)", read(TOP.resolve("bom/pom.xml")))
                        .contains(String.valueOf(module.getFileName()))
                && Files.exists(module.resolve(SOURCES));
    }

    private static Stream<String> offeredPackages(Path module) {
        return sources(module)
                .map(ModuleDescriptorTest::read)
                .filter(code -> matches("(?m)^@API\\(\\s*status = ([\\w.]+)", code).stream()
                        .anyMatch(status -> !status.endsWith("INTERNAL")))
                .flatMap(code -> matches("(?m)^package ([\\w.]+)", code).stream())
                .distinct();
    }

    private static Set<String> importedPackages(Path module) {
        return sources(module)
                .flatMap(file -> matches("(?m)^import (?:static )?([a-z0-9.]+)\\.[A-Z]", read(file)).stream())
                .collect(Collectors.toSet());
    }

    private static List<String> directives(Path module, String keyword) {
        return matches("(?m)^ *" + keyword + " ([^;]+);", read(descriptor(module))).stream()
                .map(directive -> directive.replaceAll("\\s+", " "))
                .toList();
    }

    private static List<String> matches(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static Path descriptor(Path module) {
        return module.resolve(SOURCES).resolve("module-info.java");
    }

    private static Stream<Path> sources(Path module) {
        return files(module.resolve(SOURCES));
    }

    private static Stream<Path> files(Path path) {
        return Files.isDirectory(path) ? list(path).flatMap(ModuleDescriptorTest::files) : Stream.of(path);
    }

    private static Stream<Path> list(Path folder) {
        if (!Files.isDirectory(folder)) {
            return Stream.empty();
        }
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.sorted().toList().stream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
