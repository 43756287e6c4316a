/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.storage.h2.MemoryEngineProvider;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member on a file system that behaves like that of Windows: it has no POSIX attributes, and directories cannot be
 * opened. The engines need {@link java.io.File}, which Jimfs lacks, so only the store itself is in memory.
 */
@Timeout(120)
class WithoutPosixTest {
    /** An engine that makes the member use its data directory, and that is rebuilt from the log at each start. */
    public static final class ReplayedEngine implements StorageEngineProvider {
        @Override
        public String name() {
            return "replayed";
        }

        @Override
        public boolean durable() {
            return true;
        }

        @Override
        public StorageEngine open(Path directory, List<Bucket> buckets) {
            return new MemoryEngineProvider().open(directory, buckets);
        }
    }

    @Test
    void startsWritesItsLogAndStartsAgain(@TempDir Path classes) throws IOException {
        Files.writeString(
                Files.createDirectories(classes.resolve("META-INF/services"))
                        .resolve(StorageEngineProvider.class.getName()),
                ReplayedEngine.class.getName());
        Thread thread = Thread.currentThread();
        ClassLoader original = thread.getContextClassLoader();
        try (URLClassLoader withEngine =
                        new URLClassLoader(new URL[] {classes.toUri().toURL()}, original);
                FileSystem windows = Jimfs.newFileSystem(Configuration.windows())) {
            thread.setContextClassLoader(withEngine);
            Path data = windows.getPath("C:\\work\\data");
            Bytes key = Bytes.utf8("key");
            try (EmbeddedMember member =
                    EmbeddedMember.on(data).storage("replayed").start()) {
                member.kv().put(PutRequest.of(key, Bytes.utf8("value"))).join();
            }
            try (EmbeddedMember member =
                    EmbeddedMember.on(data).storage("replayed").start()) {
                assertThat(member.kv().range(RangeRequest.of(key)).join().kvs())
                        .extracting(found -> found.value().toUtf8())
                        .containsExactly("value");
            }
        } finally {
            thread.setContextClassLoader(original);
        }
    }
}
