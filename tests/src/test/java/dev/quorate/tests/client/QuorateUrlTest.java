/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.api.testing.RefusingPort;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** URLs and options. */
@Timeout(60)
class QuorateUrlTest {
    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            localhost:2379                             | must start with mem:
            root:secret@localhost:2379                 | must start with mem:
            http://root:secret@localhost:1             | must not contain a user
            http://localhost:1?password=secret         | endpoint 1 of the URL
            http://localhost:1,localhost:2             | endpoint 2 of the URL
            http://localhost                           | host:port
            http://localhost:99999                     | host:port
            http://app_store:1                         | underscore
            https://localhost:1,http://localhost:2     | mixes
            mem:name                                   | has no name
            mem:?pasword=secret                        | pasword is not a setting
            mem:?secret                                | name=value
            mem:?name=secret%                          | %25
            mem:?name=a&name=secret                    | name twice
            mem:?election-timeout=soon                 | election-timeout
            mem:?storage=h2                            | use file:
            file:                                      | needs a directory
            file:~/data                                | does not expand
            file:target/a&name=secret                  | contains the setting name
            file:target/a;autopilot=true;name=secret   | contains the setting autopilot
            file:a?data-dir=b                          | is the path of the URL
            """)
    void explainsAWrongUrlWithoutItsSecrets(String url, String explanation) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Quorate.open(url))
                .withMessageContaining(explanation)
                .withMessageNotContaining("secret");
    }

    @Test
    void refusesOptionsWithoutEffect() {
        assertThatIllegalArgumentException()
                .isThrownBy(Quorate.builder("mem:").user("root", "secret")::open)
                .withMessageContaining("a user has no effect");
        assertThatIllegalArgumentException()
                .isThrownBy(Quorate.builder("mem:").followMembers(Duration.ofMinutes(1))::open)
                .withMessageContaining("following the members has no effect");
        for (String url : new String[] {"mem:", "http://localhost:1"}) {
            assertThatIllegalArgumentException()
                    .isThrownBy(Quorate.builder(url).trust(folder)::open)
                    .withMessageContaining("TLS options have no effect");
        }
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Quorate.builder("mem:").ttl(Duration.ofMillis(1500)));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Quorate.builder("mem:").timeLimit(Duration.ZERO));
    }

    @Test
    void namesTheEndpointAndTheCauseWithoutAConnection() throws IOException {
        try (RefusingPort port = new RefusingPort()) {
            String url = "http://127.0.0.1:" + port.number();
            try (Quorate store =
                    Quorate.builder(url).timeLimit(Duration.ofMillis(100)).open()) {
                for (Runnable call : List.<Runnable>of(
                        () -> store.view("a"), () -> store.watch("a", changes -> {}), () -> store.register("a", "b"))) {
                    Conditions.await(
                            "the cause",
                            () -> { // a slow attempt to connect may end after the time limit
                                String text = catchThrowable(call::run).toString();
                                assertThat(text).startsWith(QuorateException.class.getName());
                                return text.contains(url) && text.contains("refused");
                            });
                }
            }
        }
    }

    @Test
    void reopensADirectoryUnderEachSpelling() {
        Path directory = folder.resolve("my data+100%");
        String relative = Path.of("").toAbsolutePath().relativize(directory).toString();
        try (Quorate store = Quorate.open("FILE:" + relative.replace("%", "%25") + "?storage=bbolt")) {
            store.put("key", "kept");
        }
        try (Quorate store = Quorate.open(directory.toUri().toString())) {
            assertThat(store.get("key").map(Entry::text)).hasValue("kept");
        }
    }

    @Test
    void ignoresWhiteSpaceAroundAUrl() {
        Quorate.open("file:" + folder.resolve("data") + "\r\n").close();
        assertThat(folder.resolve("data")).isNotEmptyDirectory();
        assertThatCode(() -> Quorate.builder(" mem:")).doesNotThrowAnyException();
    }

    @Test
    void keepsAListenerOffTheThreadsOfTheMemberWithADirectExecutor() {
        try (Quorate store = Quorate.builder("mem:").executor(Runnable::run).open()) {
            CompletableFuture<String> thread = new CompletableFuture<>();
            store.watch("key", changes -> thread.complete(Thread.currentThread().getName()));
            store.put("key", "value");
            assertThat(Results.get(thread)).isEqualTo("quorate-callback");
        }
    }

    @Test
    void prefersTheUrlToAConfigurationFile() throws IOException {
        Path file = Files.writeString(
                folder.resolve("server.yaml"),
                "name: file\nquota-backend-bytes: 77000000\ndata-dir: " + folder.resolve("other") + "\n");
        try (Quorate store = Quorate.open("file:" + folder.resolve("data") + "?name=url&config-file=" + file)) {
            assertThat(Results.get(store.services().maintenance().status()).dbSizeQuotaBytes())
                    .isEqualTo(77_000_000);
            assertThat(Results.get(store.services().cluster().memberList(false))
                            .members()
                            .get(0)
                            .name())
                    .isEqualTo("url");
        }
        assertThat(folder.resolve("data")).isNotEmptyDirectory();
        assertThat(folder.resolve("other")).doesNotExist();
    }

    @Test
    void findsProvidersFromAThreadWithAnotherLoader() {
        Thread thread = Thread.currentThread();
        ClassLoader usual = thread.getContextClassLoader();
        thread.setContextClassLoader(ClassLoader.getPlatformClassLoader());
        try {
            assertThatCode(() -> Quorate.builder("mem:")).doesNotThrowAnyException();
            assertThatCode(() -> Quorate.open("http://localhost:1").close()).doesNotThrowAnyException();
        } finally {
            thread.setContextClassLoader(usual);
        }
    }

    @Test
    void closeEndsTheThreadsOfARemoteStore() throws IOException {
        Thread thread = Thread.currentThread();
        ClassLoader usual = thread.getContextClassLoader();
        try (EmbeddedMember member =
                        EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
                URLClassLoader application = new URLClassLoader(new URL[0], usual)) {
            thread.setContextClassLoader(application); // new threads inherit it
            Supplier<List<String>> threads = () -> Thread.getAllStackTraces().keySet().stream()
                    .filter(each -> application.equals(each.getContextClassLoader()))
                    .map(Thread::getName)
                    .toList();
            try (Quorate store = Quorate.builder(member.clientUrls().get(0))
                    .timeLimit(Duration.ofMinutes(1))
                    .open()) {
                store.register("key", "value");
                thread.setContextClassLoader(usual);
                assertThat(threads.get()).anyMatch(name -> name.startsWith("quorate-client-io"));
            } finally {
                thread.setContextClassLoader(usual);
            }
            Conditions.await("the end of all threads", () -> threads.get().isEmpty());
        }
    }

    @Test
    void wrapsAMemberUntilEitherIsClosed() {
        Quorate second;
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            try (Quorate first = member.client()) {
                first.put("key", "value");
            }
            second = member.client();
            assertThat(second.get("key")).isPresent();
        }
        assertThatIllegalStateException().isThrownBy(() -> second.get("key"));
    }

    @Test
    void tryLockReportsAnOutageInsteadOfATakenLock() throws IOException {
        try (RefusingPort port = new RefusingPort();
                Quorate store = Quorate.builder("http://127.0.0.1:" + port.number())
                        .timeLimit(Duration.ofMillis(300))
                        .open()) {
            assertThatThrownBy(() -> store.tryLock("job", Duration.ZERO)).isInstanceOf(QuorateException.class);
        }
    }
}
