/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;

class FeaturesOffTest {
    @Test
    void loadsNoClassOfAFeatureThatIsOff() throws Exception {
        List<URL> path = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            path.add(Path.of(entry).toUri().toURL());
        }
        Set<String> loaded = ConcurrentHashMap.newKeySet();
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader loader =
                new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
                    @Override
                    protected Class<?> findClass(String name) throws ClassNotFoundException {
                        loaded.add(name);
                        return super.findClass(name);
                    }
                }) {
            Thread.currentThread().setContextClassLoader(loader);
            ((AutoCloseable) loader.loadClass(Quorate.class.getName())
                            .getMethod("open", String.class)
                            .invoke(null, "mem:"))
                    .close();
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
        assertThat(loaded)
                .anyMatch(name -> name.endsWith(".Features"))
                .noneMatch(
                        name -> name.matches(".*\\.(server\\.feature\\.(audit|autopilot|backup)|log\\.shared)\\..*"));
    }
}
