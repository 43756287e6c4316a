/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.quorate.Quorate;
import dev.quorate.junit.Endpoint;
import dev.quorate.junit.QuorateTest;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Surefire puts the jars with a descriptor on the module path, and all other jars on the class path. */
class ModularTest {
    @BeforeAll
    static void runsOnTheModulePath() {
        assertEquals("dev.quorate.library", Quorate.class.getModule().getName());
    }

    @Test
    @QuorateTest
    void servesARemoteClient(@Endpoint URI endpoint, Quorate store) {
        Remote.main(new String[] {endpoint.toString()});
        assertEquals("hello", store.get("greeting").orElseThrow().text());
    }

    @Test
    void usesAnEngineWithoutDescriptor(@TempDir Path directory) {
        try (Quorate store = Quorate.open("file:" + directory.resolve("data") + "?storage=rocksdb")) {
            store.put("greeting", "hello");
            assertEquals("hello", store.get("greeting").orElseThrow().text());
        }
    }
}
