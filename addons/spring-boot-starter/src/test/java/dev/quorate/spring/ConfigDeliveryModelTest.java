/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.Txn;
import dev.quorate.api.seed.TestSeed;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Instances get the same transactions in different batches. Each property then has its stored value, unless the
 * transaction that wrote it last has an invalid value that no applied write has replaced. The log names those that are
 * held back.
 */
@ExtendWith(OutputCaptureExtension.class)
class ConfigDeliveryModelTest {
    private static final String INVALID = "ten";
    private static final List<String> NAMES = List.of("n.of.a", "n.of.b", "n.of.c", "n.of.d", "n.of.e");

    @ConfigurationProperties("n")
    static final class Numbers {
        private final Map<String, Integer> of = new ConcurrentHashMap<>();

        public Map<String, Integer> getOf() {
            return of;
        }
    }

    @ImportAutoConfiguration({
        QuorateAutoConfiguration.class,
        RefreshAutoConfiguration.class,
        ConfigurationPropertiesRebinderAutoConfiguration.class
    })
    @EnableConfigurationProperties(Numbers.class)
    static final class Application {}

    /** The value is null after a deletion. */
    private record Write(long revision, String value) {}

    private final Random random = new Random(TestSeed.VALUE);
    private final List<ConfigurableApplicationContext> instances = Stream.generate(() -> SpringApplication.run(
                    Application.class,
                    "--spring.main.banner-mode=off",
                    "--quorate.url=mem:",
                    "--quorate.time-limit=5m",
                    "--spring.config.import=quorate:shop"))
            .limit(3)
            .toList();
    private final Map<String, Write> stored = new TreeMap<>();
    private final Map<Long, Map<String, String>> history = new HashMap<>();

    @AfterEach
    void close() {
        instances.forEach(ConfigurableApplicationContext::close);
    }

    /** Each instance has a store of its own, which gets the same history. */
    private void commit(Map<String, String> writes) {
        for (ConfigurableApplicationContext instance : instances) {
            Txn txn = instance.getBean(Quorate.class).txn();
            for (Map.Entry<String, String> write : writes.entrySet()) {
                String key = "shop/" + write.getKey();
                txn = txn.then(write.getValue() == null ? Txn.delete(key) : Txn.put(key, write.getValue()));
            }
            long revision = txn.commit().revision();
            history.put(revision, writes);
            writes.forEach((name, value) -> stored.put(name, new Write(revision, value)));
        }
    }

    private Map<String, String> someWrites() {
        Map<String, String> writes = new HashMap<>();
        for (int count = 1 + random.nextInt(2); count > 0; count--) {
            String name = NAMES.get(random.nextInt(NAMES.size()));
            int dice = random.nextInt(5);
            boolean exists = stored.containsKey(name) && stored.get(name).value != null;
            writes.put(name, dice == 0 ? INVALID : dice == 1 && exists ? null : String.valueOf(random.nextInt(1000)));
        }
        return writes;
    }

    private boolean isHeld(Write write) {
        return Objects.requireNonNull(history.get(write.revision)).entrySet().stream()
                .filter(each -> INVALID.equals(each.getValue()))
                .map(each -> stored.get(each.getKey()))
                .anyMatch(last -> last.revision == write.revision || isHeld(last));
    }

    private void awaitValidProperties(ConfigurableApplicationContext instance) throws InterruptedException {
        Conditions.await(() -> stored.entrySet().stream()
                .allMatch(each -> isHeld(each.getValue())
                        || Objects.equals(
                                instance.getEnvironment().getProperty(each.getKey()), each.getValue().value)));
    }

    @Test
    @Tag("slow")
    void validPropertiesEndEqualHoweverTheyWereDelivered(CapturedOutput output) throws InterruptedException {
        long heldBack = 0;
        for (int step = 0; step < 60 || heldBack == 0; step++) {
            assertThat(step)
                    .as("steps until a check finds a property that is held back")
                    .isLessThan(300);
            List<ConfigFollower> followers = instances.stream()
                    .map(each -> each.getBean(ConfigFollower.class))
                    .toList();
            if (step % 10 == 0) {
                followers.subList(1, 3).forEach(ConfigFollower::stop);
            }
            commit(someWrites());
            awaitValidProperties(instances.get(0));
            if (random.nextInt(3) == 0) {
                followers.get(1).start();
                awaitValidProperties(instances.get(1));
                followers.get(1).stop();
            }
            if (step % 10 == 9) {
                heldBack += stored.values().stream().filter(this::isHeld).count();
                followers.forEach(ConfigFollower::start);
                for (ConfigurableApplicationContext instance : instances) {
                    check(instance, output);
                }
            }
        }
    }

    private void check(ConfigurableApplicationContext instance, CapturedOutput output) throws InterruptedException {
        awaitValidProperties(instance);
        for (String name : stored.keySet()) {
            Write write = stored.get(name);
            Conditions.await(() -> Objects.equals(instance.getEnvironment().getProperty(name), write.value)
                    ? !INVALID.equals(write.value)
                    : output.getAll()
                            .lines()
                            .anyMatch(line ->
                                    line.contains(name) && line.contains("] of revision " + write.revision + ".")));
        }
    }

    @Test
    void aTransactionWithAnInvalidValueIsHeldBackAsAWholeAlsoItsDeletions() throws InterruptedException {
        commit(Map.of("n.of.a", "1", "n.of.b", "1", "n.of.c", "1"));
        ConfigurableApplicationContext instance = instances.get(0);
        awaitValidProperties(instance);
        instance.getBean(ConfigFollower.class).stop();
        Map<String, String> writes = new HashMap<>(Map.of("n.of.a", INVALID, "n.of.b", "2"));
        writes.put("n.of.c", null);
        commit(writes);
        commit(Map.of("n.of.d", "2"));
        instance.getBean(ConfigFollower.class).start();
        awaitValidProperties(instance);
        Conditions.await(() -> instance.getBean(Numbers.class).of.containsKey("d"));
        assertThat(instance.getBean(Numbers.class).of).isEqualTo(Map.of("a", 1, "b", 1, "c", 1, "d", 2));
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource(textBlock = """
            a=2 b=2; b=ten,            2, 2
            a=2 b; b=ten,              2,
            a=2 b=2; b c=ten,          2, 2
            a=2 b=2; b=1 c=ten,        2, 2
            a=2 b=2; a=3; b=ten,       3, 2
            a=2 b=ten; b=ten,          1, 1
            a=2 b=ten; b=1; c=ten,     2, 1
            """)
    void anOverwrittenKeyStaysInItsTransaction(String transactions, String a, String b) throws InterruptedException {
        commit(Map.of("n.of.a", "1", "n.of.b", "1"));
        ConfigurableApplicationContext instance = instances.get(0);
        awaitValidProperties(instance);
        instance.getBean(ConfigFollower.class).stop();
        for (String transaction : transactions.split("; ", -1)) {
            Map<String, String> writes = new HashMap<>();
            for (String write : transaction.split(" ", -1)) {
                writes.put("n.of." + write.charAt(0), write.length() == 1 ? null : write.substring(2));
            }
            commit(writes);
        }
        BlockingQueue<List<String>> states = new LinkedBlockingQueue<>();
        instance.addApplicationListener(event -> {
            if (event instanceof QuorateConfigChangedEvent changed
                    && changed.names().contains("n.of.e")) {
                states.add(Stream.of("n.of.a", "n.of.b")
                        .map(instance.getEnvironment()::getProperty)
                        .toList());
            }
        });
        commit(Map.of("n.of.e", "1"));
        instance.getBean(ConfigFollower.class).start();
        states.take();
        commit(Map.of("n.of.e", "2")); // applies in a later round than all of the above
        assertThat(states.take()).containsExactly(a, b);
    }

    @Test
    void transactionsThatAreValidOnlyTogetherApplyBesideInvalidOnes() {
        Set<Long> applied = new HashSet<>();
        ConfigRound round = new ConfigRound(Set.of(0L, 1L, 2L, 3L), revisions -> {
            if (revisions.contains(0L) || revisions.contains(2L) || revisions.contains(1L) != revisions.contains(3L)) {
                throw ConfigRejection.byKey("invalid");
            }
            applied.addAll(revisions);
        });
        assertThat(round.run()).containsOnlyKeys(0L, 2L).doesNotContainValue(null);
        assertThat(applied).containsOnly(1L, 3L);
    }
}
