/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.offline.StoreConversion;
import dev.quorate.tests.datadir.Members;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An offline conversion warns if the new store would raise {@code NOSPACE} with the default quota. */
@Tag("slow")
public class ConversionQuotaTest {
    @TempDir
    Path work;

    /** The engine bbolt, which reports a size of 3 GiB. */
    public static final class Inflated implements StorageEngineProvider {
        @Override
        public String name() {
            return "inflated";
        }

        @Override
        public boolean durable() {
            return true;
        }

        @Override
        public StorageEngine open(Path directory, List<Bucket> buckets) {
            StorageEngine real = StorageEngines.named("bbolt").open(directory, buckets);
            return (StorageEngine) Proxy.newProxyInstance(
                    Inflated.class.getClassLoader(),
                    new Class<?>[] {StorageEngine.class},
                    (proxy, method, arguments) -> method.getName().equals("sizeOnDisk")
                            ? (Object) (3L << 30)
                            : method.invoke(real, arguments));
        }

        @Override
        public StorageEngine openReadOnly(Path directory, List<Bucket> buckets) {
            return StorageEngines.named("bbolt").openReadOnly(directory, buckets);
        }
    }

    @Test
    void warnsOnlyAboveTheDefaultQuota() throws IOException {
        Members.create(work.resolve("data"), null, "h2", TestSeed.random());
        Path services = Files.createDirectories(work.resolve("jar/META-INF/services"));
        Files.writeString(services.resolve(StorageEngineProvider.class.getName()), Inflated.class.getName());
        ClassLoader usual = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {work.resolve("jar").toUri().toURL()}, usual)) {
            Thread.currentThread().setContextClassLoader(loader);
            assertThat(warningsOf("inflated"))
                    .singleElement()
                    .asString()
                    .contains("3221225472 bytes", "default quota of 2147483648", "--quota-backend-bytes");
            assertThat(warningsOf("bbolt")).isEmpty();
        } finally {
            Thread.currentThread().setContextClassLoader(usual);
        }
    }

    private List<String> warningsOf(String engine) {
        List<String> warnings = new ArrayList<>();
        StoreConversion.convert(work.resolve("data"), null, "", engine, (copied, total) -> {}, warnings::add);
        return warnings;
    }
}
