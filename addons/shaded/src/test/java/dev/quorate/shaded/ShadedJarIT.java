/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.shaded;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nothing in the jars with private copies of libraries can meet a file or a class of the host. */
class ShadedJarIT {
    private static Path path(String artifact) {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> entry.matches(".*quorate-" + artifact + "-\\d[^/]*\\.jar"))
                .map(Path::of)
                .findFirst()
                .orElseThrow();
    }

    private static JarFile open(String artifact) throws IOException {
        return new JarFile(path(artifact).toFile());
    }

    private static List<String> files(JarFile jar) {
        return jar.stream()
                .filter(entry -> !entry.isDirectory())
                .map(JarEntry::getName)
                .toList();
    }

    private static String text(JarFile jar, String name) throws IOException {
        return new String(jar.getInputStream(jar.getEntry(name)).readAllBytes(), ISO_8859_1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"shaded", "client", "storage-h2"})
    void hasNoFileThatALibraryOfTheHostReads(String artifact) throws IOException {
        Pattern own = Pattern.compile("dev/quorate/(shaded|storage/h2)/.*|META-INF/(MANIFEST.MF|[\\w-]*(LICENSE|NOTICE)"
                + "|maven/.*/pom.properties|quorate-shaded/.*|services/dev.quorate.*|native/libdev_quorate_shaded_.*)"
                + (artifact.equals("storage-h2") ? "|module-info.class|META-INF/maven/dev.quorate/.*" : ""));
        try (JarFile jar = open(artifact)) {
            assertThat(files(jar)).filteredOn(own.asMatchPredicate().negate()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"shaded", "client", "storage-h2"})
    void refersToNoOriginalClassOrPropertyOfH2(String artifact) throws IOException {
        // A name in the constant pool follows a tag and its length.
        Pattern original = Pattern.compile(
                "\\x01\\x00.((io/(grpc|netty|vertx|prometheus)|com/(google|fasterxml)|dev/quorate/wire)/"
                        + "|(org.)?h2[./][a-z])",
                Pattern.DOTALL);
        List<String> referring = new ArrayList<>();
        try (JarFile jar = open(artifact)) {
            for (String name : files(jar)) {
                if (name.endsWith(".class") && original.matcher(text(jar, name)).find()) {
                    referring.add(name);
                }
            }
        }

        assertThat(referring).isEmpty();
    }

    @Test
    void theClientHasNoNativeLibrary() throws IOException {
        try (JarFile jar = open("client")) {
            assertThat(files(jar)).noneMatch(name -> name.startsWith("META-INF/native/") || name.contains("/epoll/"));
        }
    }

    @Test
    void keepsTheEngineAnExplicitModule() {
        ModuleDescriptor module = ModuleFinder.of(path("storage-h2"))
                .find("dev.quorate.storage.h2")
                .orElseThrow()
                .descriptor();

        assertThat(module.isAutomatic()).isFalse();
        assertThat(module.packages()).contains("dev.quorate.shaded.org.h2.mvstore");
    }

    @Test
    void keepsLicencesAndNotices() throws IOException {
        try (JarFile shaded = open("shaded");
                JarFile client = open("client");
                JarFile engine = open("storage-h2")) {
            assertThat(text(shaded, "META-INF/NOTICE"))
                    .contains("gRPC", "Netty", "Tatu Saloranta", "The Prometheus Authors");
            assertThat(files(shaded))
                    .contains("META-INF/LICENSE", "META-INF/protobuf-LICENSE", "META-INF/FastDoubleParser-LICENSE");
            assertThat(text(client, "META-INF/NOTICE")).contains("gRPC", "Netty", "Guava");
            assertThat(text(engine, "META-INF/NOTICE")).contains("H2 Group", "MPL-2.0");
        }
    }
}
