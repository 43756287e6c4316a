/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import static dev.quorate.s3.AgeEncryptionTest.random;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bucket.S3Server;
import dev.quorate.api.snapshot.ObjectStore;
import dev.quorate.api.snapshot.ObjectStore.Item;
import dev.quorate.api.snapshot.ObjectStore.Page;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The adapter against SeaweedFS. */
@Tag("slow")
class S3StoreTest {
    private static final int PART = 8 << 20;

    @TempDir
    static Path folder;

    private static @Nullable S3Server server;

    @BeforeEach // so that each test is reported as skipped
    void start() throws IOException {
        if (server == null) {
            server = S3Server.startOrSkip(folder);
        }
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    private static String url(String prefix) {
        return Objects.requireNonNull(server).url(prefix);
    }

    private static List<String> names(Page page) {
        return page.items().stream().map(Item::name).toList();
    }

    @Test
    void storesObjectsAroundThePartSize() throws IOException {
        try (ObjectStore store = new S3Provider().open(url("sizes"))) {
            for (int size : List.of(0, 1, PART, PART + 1, 2 * PART)) {
                byte[] bytes = random(size);
                store.put("object", out -> out.write(bytes));
                try (InputStream in = store.get("object")) {
                    assertThat(Arrays.mismatch(in.readAllBytes(), bytes)).isNegative();
                }
                assertThat(store.list("", "", "").items())
                        .extracting(Item::bytes)
                        .containsExactly((long) size);
            }
            store.delete("object");
            store.delete("object");
            assertThatThrownBy(() -> store.get("object")).isInstanceOf(NoSuchFileException.class);
        }
    }

    @Test
    void storesAnObjectInLargerParts() throws IOException {
        try (ObjectStore store = new S3Provider().open(url("large"))) {
            store.put("object", FaultyServiceTest.expecting(100L << 30, random(2 * PART)));
            assertThat(Arrays.mismatch(store.get("object").readAllBytes(), random(2 * PART)))
                    .isNegative();
        }
    }

    @Test
    void listsOneLevelBelowAnOddPrefix() throws IOException {
        String prefix = "a b+c%20ü&=@";
        try (ObjectStore store = new S3Provider().open(url(prefix + "//"));
                ObjectStore neighbour = new S3Provider().open(url(prefix + "2"))) {
            assertThat(store.list("", "", "")).isEqualTo(new Page(List.of(), ""));
            neighbour.put("a", out -> out.write(1));
            for (String name : List.of(".a", "b", "log/1-a", "log/1-b", "log/2-a", "z")) {
                store.put(name, out -> out.write(1));
            }
            assertThat(names(store.list("", "", ""))).containsExactly(".a", "b", "log/", "z");
            assertThat(names(store.list("", "b", ""))).containsExactly("log/", "z");
            assertThat(names(store.list("log/", "log/1-a", ""))).containsExactly("log/1-b", "log/2-a");
            assertThat(names(store.list("log/1-", "", ""))).containsExactly("log/1-a", "log/1-b");
            assertThat(names(store.list("log/1-", "log/1-a", ""))).containsExactly("log/1-b");
            assertThat(store.get("log/1-a")).hasBinaryContent(new byte[] {1});
        }
    }

    @Test
    void leavesNothingOfAFailedPutEvenIfInterrupted() throws IOException {
        try (S3Store store = (S3Store) new S3Provider().open(url("failed"))) {
            for (int size : List.of(1, PART + 1)) {
                IOException failure = new IOException("cancelled");
                assertThatThrownBy(() -> store.put("object", out -> {
                            out.write(new byte[size]);
                            Thread.currentThread().interrupt();
                            throw failure;
                        }))
                        .isSameAs(failure);
                assertThat(Thread.interrupted()).isTrue();
            }
            assertThat(store.list("", "", "").items()).isEmpty();
            var uploads = store.call("list", "", s3 -> s3.listMultipartUploads(request -> request.bucket("backups")));
            assertThat(uploads.uploads()).isEmpty();
        }
    }

    @Test
    void neverTakesAMissingBucketForAnEmptyOne() {
        try (ObjectStore store = new S3Provider().open(url("a").replace("backups", "missing"))) {
            assertThatIOException()
                    .isThrownBy(() -> store.list("", "", ""))
                    .withMessageContaining("bucket does not exist");
            assertThatIOException().isThrownBy(() -> store.get("a")).withMessageContaining("bucket does not exist");
        }
    }

    @Test
    void namesRejectedCredentials() {
        String secret = System.setProperty("aws.secretAccessKey", "wrong");
        try (ObjectStore store = new S3Provider().open(url("a"))) {
            assertThatIOException()
                    .isThrownBy(() -> store.list("", "", ""))
                    .withMessageContaining("rejects the credentials");
        } finally {
            System.setProperty("aws.secretAccessKey", secret);
        }
    }
}
