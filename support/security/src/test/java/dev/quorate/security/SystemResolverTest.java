/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.waiting.Conditions;
import java.net.InetAddress;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The waits and the cache, on a name server whose answers the test releases. */
@Timeout(value = 150, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SystemResolverTest {
    private static final InetAddress PEER = InetAddress.getLoopbackAddress();
    private static final String NAME = "peer.example";
    private static final long FOREVER_MILLIS = TimeUnit.DAYS.toMillis(1);

    /** The queries that are answered at once. All others wait for {@link #answer}. */
    private final Map<String, List<String>> hostsFile = new ConcurrentHashMap<>();

    private final Queue<String> queries = new ConcurrentLinkedQueue<>();
    private final Queue<CompletableFuture<List<String>>> pending = new ConcurrentLinkedQueue<>();
    private volatile boolean ended;

    private List<String> lookUp(String query) {
        List<String> known = ended ? List.of() : hostsFile.get(query);
        CompletableFuture<List<String>> result = new CompletableFuture<>();
        if (known == null) {
            pending.add(result);
        }
        queries.add(query);
        return known == null ? result.join() : known;
    }

    private SystemResolver resolver(long waitMillis) {
        return new SystemResolver((address, query) -> lookUp(query), waitMillis);
    }

    private static boolean admits(SystemResolver resolver, String... candidates) {
        try {
            return resolver.hasName(PEER, List.of(candidates), NAME::equals);
        } catch (CertificateException e) {
            return false;
        }
    }

    /** Finishes the only pending lookup, and checks until the resolver has started the next one. */
    private void answer(SystemResolver resolver, List<String> names) {
        Conditions.await("a pending lookup", () -> !pending.isEmpty());
        pending.remove().complete(names);
        Conditions.await("the next lookup", () -> {
            admits(resolver, NAME);
            return !pending.isEmpty();
        });
    }

    @AfterEach
    void endLookups() {
        ended = true;
        pending.forEach(result -> result.complete(List.of()));
    }

    @Test
    void usesThePreviousAnswerOnlyWhileALookupIsPending() {
        hostsFile.put(SystemResolver.FIRST_NAME, List.of());
        hostsFile.put(SystemResolver.ALL_NAMES, List.of());
        SystemResolver resolver = resolver(10);
        assertThatThrownBy(() -> resolver.hasName(PEER, List.of(NAME), NAME::equals))
                .hasMessageStartingWith("tls: DNS has not answered in time");

        answer(resolver, List.of(NAME));
        assertThat(admits(resolver, NAME)).isTrue();
        assertThat(admits(resolver, NAME)).isTrue();
        assertThat(pending).as("checks share a pending lookup").hasSize(1);

        answer(resolver, List.of());
        assertThat(admits(resolver, NAME)).as("after a negative answer").isFalse();
    }

    @Test
    void rejectsAWithdrawnNameAtOnce() {
        hostsFile.putAll(
                Map.of(NAME, List.of(NAME), SystemResolver.FIRST_NAME, List.of(), SystemResolver.ALL_NAMES, List.of()));
        SystemResolver resolver = resolver(FOREVER_MILLIS);
        assertThat(admits(resolver, NAME)).isTrue();

        hostsFile.put(NAME, List.of());
        assertThat(admits(resolver, NAME)).isFalse();
    }

    @Test
    void findsANameInTheHostsFileWhileOtherLookupsArePending() {
        hostsFile.put(NAME, List.of(NAME));
        assertThat(admits(resolver(FOREVER_MILLIS), "other.example", NAME)).isTrue();

        hostsFile.put(SystemResolver.FIRST_NAME, List.of(NAME));
        assertThat(admits(resolver(FOREVER_MILLIS), "other.example")).isTrue();
        assertThat(queries).doesNotContain(SystemResolver.ALL_NAMES);
    }

    @Test
    void findsAFurtherPointerRecordWhileOtherLookupsArePending() {
        hostsFile.put(SystemResolver.ALL_NAMES, List.of("service.example", NAME));
        Conditions.await("a successful first check", () -> admits(resolver(200), "other.example"));
    }

    @Test
    void startsALimitedNumberOfLookupsAndRecoversFromAFullCache() {
        SystemResolver resolver = resolver(10);
        String[] many = IntStream.range(0, SystemResolver.LOOKUPS_MAX + 10)
                .mapToObj(number -> number + ".example")
                .toArray(String[]::new);
        assertThat(admits(resolver, many)).isFalse();
        Conditions.await("all lookups", () -> queries.size() >= SystemResolver.LOOKUPS_MAX);
        hostsFile.put(NAME, List.of(NAME));
        assertThat(admits(resolver, NAME)).isFalse();
        assertThat(queries).hasSize(SystemResolver.LOOKUPS_MAX);

        pending.forEach(result -> result.complete(List.of()));
        Conditions.await("a successful check", () -> admits(resolver, NAME));
    }

    @Test
    void treatsAFailedLookupAsANegativeAnswer() {
        SystemResolver resolver = new SystemResolver(
                (address, query) -> {
                    throw new IllegalArgumentException(query);
                },
                FOREVER_MILLIS);
        assertThat(admits(resolver, NAME)).isFalse();
        assertThat(admits(resolver, NAME)).isFalse();
    }
}
