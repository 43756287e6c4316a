/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.text.FailureText;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class HostResolverTest {
    private final Map<String, CompletableFuture<String>> answers = new ConcurrentHashMap<>();
    private final HostResolver resolver = new HostResolver(this::lookUp, failure -> {});

    private InetAddress[] lookUp(String host) throws UnknownHostException {
        CompletableFuture<String> answer = answers.get(host);
        if (answer == null) {
            throw new UnknownHostException(host);
        }
        return InetAddress.getAllByName(answer.join());
    }

    private void publish(String host, String address) {
        answers.put(host, CompletableFuture.completedFuture(address));
    }

    private String resolve(String host) throws Exception {
        return resolver.resolve(host).get().get(0).getHostAddress();
    }

    @AfterEach
    void close() {
        answers.values().forEach(answer -> answer.complete("127.0.0.1"));
        resolver.close();
    }

    @Test
    void findsANewAddressWithoutAFailure() throws Exception {
        publish("a", "127.0.0.1");
        assertThat(resolve("a")).isEqualTo("127.0.0.1");

        publish("a", "127.0.0.2");

        while (!resolve("a").equals("127.0.0.2")) { // a slow lookup is answered with the previous address
            Thread.onSpinWait();
        }
    }

    @Test
    void keepsAnAddressWhileDnsFailsUntilAConnectionFails() throws Exception {
        publish("a", "127.0.0.1");
        resolve("a");
        answers.clear();
        assertThat(resolve("a")).isEqualTo("127.0.0.1");

        resolver.forget("a");

        assertThatThrownBy(() -> resolve("a")).extracting(FailureText::of).isEqualTo("unknown host a");
    }

    @Test
    void keepsAnAddressWhileDnsIsSilentUntilAConnectionFails() throws Exception {
        publish("a", "127.0.0.1");
        resolve("a");
        CompletableFuture<String> late = new CompletableFuture<>();
        answers.put("a", late);
        assertThat(resolve("a")).isEqualTo("127.0.0.1");

        resolver.forget("a");
        CompletableFuture<List<InetAddress>> next = resolver.resolve("a");

        assertThat(next).isNotDone();
        late.complete("127.0.0.2");
        assertThat(next.get()).containsExactly(InetAddress.getByName("127.0.0.2"));
    }

    @Test
    void resolvesOtherNamesWhileOneHasNoAnswer() throws Exception {
        answers.put("silent", new CompletableFuture<>());
        publish("a", "127.0.0.1");
        var waiting =
                Stream.generate(() -> resolver.resolve("silent")).limit(100).toList();

        assertThat(resolve("a")).isEqualTo("127.0.0.1");
        assertThat(waiting).noneMatch(CompletableFuture::isDone);
    }
}
