/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.server.boot.BootException;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StorageEnginesTest {
    @TempDir
    Path folder;

    private URL plugIn(String name, String provider) throws IOException {
        Path root = folder.resolve(name);
        Path services = Files.createDirectories(root.resolve("META-INF/services"));
        Files.writeString(services.resolve(StorageEngineProvider.class.getName()), "# an engine\n" + provider + "\n");
        Files.write(root.resolve("Newer.class"), HexFormat.of().parseHex("cafebabe000003e70000"));
        return root.toUri().toURL();
    }

    @ParameterizedTest
    @CsvSource({"Missing, missing class Missing", "Newer, more recent version", "dev.quorate.Txn, Txn", "a!b, a!b"})
    void skipsAndNamesEachEngineThatCannotBeLoaded(String provider, String reason) throws IOException {
        ClassLoader usual = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {plugIn("first", provider), plugIn("second", "Other")}, usual)) {
            Thread.currentThread().setContextClassLoader(loader);
            assertThat(StorageEngines.named("memory").name()).isEqualTo("memory");
            assertThatThrownBy(() -> StorageEngines.named("journal"))
                    .isInstanceOf(BootException.class)
                    .hasMessageContainingAll("/first (", reason, "/second (missing class Other)", "remove its jar")
                    .hasMessageNotContaining("storage-h2");
            List<Error> failures = new ArrayList<>();
            assertThat(Adapters.INSTALLED.usable(StorageEngineProvider.class, failures::add))
                    .isNotEmpty();
            assertThat(failures).as("the search goes on after the first").hasSize(2);
        } finally {
            Thread.currentThread().setContextClassLoader(usual);
        }
    }

    @Test
    void saysWhereTheJarOfAnUnknownEngineBelongs() {
        assertThatThrownBy(() -> StorageEngines.named("journal")).hasMessageContaining("lib/ext");
    }
}
