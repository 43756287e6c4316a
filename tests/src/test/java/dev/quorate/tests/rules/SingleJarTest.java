/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.platform.Adapters;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.ServiceLoader;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A single jar may have lost any service file. */
class SingleJarTest {
    private static List<Path> sourceRoots() throws IOException {
        return Pattern.compile("<module>([^<]+)")
                .matcher(Files.readString(Path.of("../pom.xml")))
                .results()
                .map(module -> Path.of("..", module.group(1), "src/main"))
                .filter(Files::isDirectory)
                .distinct()
                .toList();
    }

    private static List<String> ports() throws IOException {
        List<String> ports = new ArrayList<>();
        for (Path root : sourceRoots()) {
            Path services = root.resolve("resources/META-INF/services");
            if (Files.isDirectory(services)) {
                try (Stream<Path> files = Files.list(services)) {
                    files.forEach(file -> ports.add(String.valueOf(file.getFileName())));
                }
            }
        }
        return ports.stream()
                .filter(name -> name.startsWith("dev.quorate."))
                .distinct()
                .toList();
    }

    private static URLClassLoader withoutServiceFiles() throws IOException {
        List<URL> path = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            path.add(Path.of(entry).toUri().toURL());
        }
        return new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
            @Override
            public Enumeration<URL> findResources(String name) throws IOException {
                return name.startsWith("META-INF/services/dev.quorate.") && !name.contains(".shaded.")
                        ? Collections.emptyEnumeration()
                        : super.findResources(name);
            }
        };
    }

    @Test
    void onlyAdaptersReadsServiceFiles() throws IOException {
        List<String> readers = new ArrayList<>();
        for (Path root : sourceRoots()) {
            try (Stream<Path> files = Files.walk(root)) {
                for (Path file :
                        files.filter(each -> each.toString().endsWith(".java")).toList()) {
                    if (Files.readString(file).contains("ServiceLoader.load(")) {
                        readers.add(String.valueOf(file.getFileName()));
                    }
                }
            }
        }
        // The JUnit extension may use only the offered API. Its port has one service file, which no other can replace.
        // Logs only predicts whether SLF4J finds its own provider, so it must miss a lost service file too.
        assertThat(readers).containsExactlyInAnyOrder("Adapters.java", "TestCertificate.java", "Logs.java");
        String serviceFile = "resources/META-INF/services/dev.quorate.api.security.TlsProvider";
        assertThat(sourceRoots())
                .filteredOn(root -> Files.exists(root.resolve(serviceFile)))
                .hasSize(1);
    }

    @Test
    void findsEachAdapterWithoutItsServiceFile() throws IOException, ReflectiveOperationException {
        Thread thread = Thread.currentThread();
        ClassLoader usual = thread.getContextClassLoader();
        List<String> listed = new ArrayList<>();
        List<String> found = new ArrayList<>();
        try (URLClassLoader loader = withoutServiceFiles()) {
            thread.setContextClassLoader(loader);
            Class<?> adapters = loader.loadClass(Adapters.class.getName());
            Object installed = adapters.getField("INSTALLED").get(null);
            for (String port : ports()) {
                ServiceLoader.load(Class.forName(port), usual).stream()
                        .filter(each -> !each.type().getName().startsWith("dev.quorate.tests."))
                        .forEach(each -> listed.add(each.type().getName().replace(".shaded.", ".")));
                Object all = adapters.getMethod("all", Class.class).invoke(installed, loader.loadClass(port));
                ((Stream<?>) all)
                        .forEach(each -> found.add(each.getClass().getName().replace(".shaded.", ".")));
            }
        } finally {
            thread.setContextClassLoader(usual);
        }
        assertThat(found).isNotEmpty().hasSameElementsAs(listed);
    }
}
