/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MisuseTest {
    @QuorateTest
    static class Parameters {
        @Test
        void endpoint(@Endpoint int port) {}

        @Test
        void members(@Members(3) Quorate store) {}

        @Test
        void sizes(@Members(3) TestCluster one, @Members(5) TestCluster other) {}

        @Test
        void certificate(TestCertificate certificate) {}

        @Test
        @QuorateTest(settings = "pre-vote")
        void setting(Quorate store) {}
    }

    @QuorateTest
    static class Shared {
        @BeforeAll
        static void prepare(Quorate store) {}

        @Test
        void any() {}
    }

    @QuorateTest
    record Constructed(Quorate store) {
        @Test
        void any() {}
    }

    private static Stream<String> failures(Class<?> type) {
        return Launch.tests(type, Map.of()).getFailures().stream()
                .map(failure -> failure.getException().getMessage());
    }

    @Test
    void namesWhatIsWrongWithAParameter() {
        assertThat(failures(Parameters.class))
                .containsExactlyInAnyOrder(
                        "@Endpoint needs a parameter of type URI, List<URI> or String, not int",
                        "@Members needs a parameter of type TestCluster, not dev.quorate.Quorate",
                        "a test has one cluster, but its parameters ask for @Members [3, 5]",
                        "a TestCertificate needs @QuorateTest(tls = true)",
                        "a setting of @QuorateTest has the form NAME=VALUE, unlike \"pre-vote\"");
    }

    @ParameterizedTest
    @ValueSource(classes = {Shared.class, Constructed.class})
    void refusesAStoreOutsideATest(Class<?> type) {
        assertThat(failures(type)).singleElement().asString().contains("each test has its own store", "@BeforeEach");
    }
}
