/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.signatures.Signatures;
import java.io.IOException;
import java.util.List;
import org.apiguardian.api.API;
import org.junit.jupiter.api.Test;

/** Shows which changes of a type the check of the API reports. */
class SignaturesTest {
    public interface Released {
        List<String> read(String name);
    }

    public interface WithDefault {
        List<String> read(String name);

        default void write() {}
    }

    public interface WithAbstract {
        List<String> read(String name);

        void write();
    }

    public interface WithVarargs {
        List<String> read(String... names);
    }

    public interface WithOtherElements {
        List<Long> read(String name);
    }

    public interface WithCheckedException {
        List<String> read(String name) throws IOException;
    }

    public interface WithoutAbstract {
        default List<String> read(String name) {
            return List.of(name);
        }
    }

    public interface WithInternal {
        @API(status = API.Status.INTERNAL)
        List<String> read(String name);
    }

    public record Span(long from, long to) {}

    public record WithMethod(long from, long to) {
        public long length() {
            return to - from;
        }
    }

    public record WithComponent(long from, long to, long step) {
        public WithComponent(long from, long to) {
            this(from, to, 1);
        }
    }

    public record WithInternalComponent(
            long from,
            long to,
            @API(status = API.Status.INTERNAL) long step) {
        public WithInternalComponent(long from, long to) {
            this(from, to, 1);
        }
    }

    public record WithOtherOrder(long to, long from) {}

    private static List<String> brokenBy(Class<?> next) {
        return brokenBy(Released.class, next);
    }

    private static List<String> brokenBy(Class<?> released, Class<?> next) {
        return Signatures.of(released).stream()
                .filter(fact -> !Signatures.holds(fact, Signatures.of(next)))
                .toList();
    }

    @Test
    void acceptsANewDefaultMethod() {
        assertThat(brokenBy(WithDefault.class)).isEmpty();
    }

    @Test
    void reportsChangesThatBreakImplementers() {
        assertThat(brokenBy(WithAbstract.class)).contains("requires read(String)");
        assertThat(brokenBy(WithoutAbstract.class)).containsExactly("lambda read(String)");
    }

    @Test
    void acceptsANewMethodOfARecord() {
        assertThat(brokenBy(Span.class, WithMethod.class)).isEmpty();
    }

    @Test
    void reportsChangesThatBreakRecordPatterns() {
        for (Class<?> next : List.of(WithComponent.class, WithInternalComponent.class, WithOtherOrder.class)) {
            assertThat(brokenBy(Span.class, next)).containsExactly("components(long from, long to)");
        }
    }

    @Test
    void reportsChangesThatBreakCallers() {
        for (Class<?> next :
                List.of(WithVarargs.class, WithOtherElements.class, WithCheckedException.class, WithInternal.class)) {
            assertThat(brokenBy(next)).contains(".read(String): List<String>");
        }
    }
}
