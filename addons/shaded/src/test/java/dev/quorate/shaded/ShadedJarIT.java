/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.shaded;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Nothing in the jar can meet a file or a class of the host. */
class ShadedJarIT {
    private final JarFile jar;

    ShadedJarIT() throws IOException {
        jar = new JarFile(System.getProperty("shaded.jar"));
    }

    @AfterEach
    void close() throws IOException {
        jar.close();
    }

    private List<String> files() {
        return jar.stream()
                .filter(entry -> !entry.isDirectory())
                .map(JarEntry::getName)
                .toList();
    }

    private String text(String name) throws IOException {
        return new String(jar.getInputStream(jar.getEntry(name)).readAllBytes(), ISO_8859_1);
    }

    @Test
    void hasNoFileThatALibraryOfTheHostReads() {
        Pattern own = Pattern.compile("dev/quorate/shaded/.*|META-INF/(MANIFEST.MF|[\\w-]*(LICENSE|NOTICE)"
                + "|maven/.*/pom.properties|quorate-shaded/.*|services/dev.quorate.*|native/libdev_quorate_shaded_.*)");

        assertThat(files()).filteredOn(own.asMatchPredicate().negate()).isEmpty();
    }

    @Test
    void refersToNoOriginalClass() throws IOException {
        // The name of a class in the constant pool follows a tag and its length.
        Pattern original = Pattern.compile(
                "\\x01\\x00.(io/(grpc|netty|vertx|prometheus)|com/(google|fasterxml)|dev/quorate/wire)/",
                Pattern.DOTALL);
        List<String> referring = new ArrayList<>();
        for (String name : files()) {
            if (name.endsWith(".class") && original.matcher(text(name)).find()) {
                referring.add(name);
            }
        }

        assertThat(referring).isEmpty();
    }

    @Test
    void keepsLicencesAndNotices() throws IOException {
        assertThat(text("META-INF/NOTICE")).contains("gRPC", "Netty", "Tatu Saloranta", "The Prometheus Authors");
        assertThat(files())
                .contains("META-INF/LICENSE", "META-INF/protobuf-LICENSE", "META-INF/FastDoubleParser-LICENSE");
    }
}
