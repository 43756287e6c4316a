/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.ctl.Programs;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Resources;
import dev.quorate.ctl.io.SystemTimer;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A signal that arrives before a command has begun to wait must not be lost. */
class EarlySignalTest {
    private static final KeyRange KEYS = KeyRange.prefix(Bytes.utf8("a"));

    private final EmbeddedMember member =
            EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();

    @AfterEach
    void stop() {
        member.close();
    }

    @Test
    void endsAnObserverThatHasNoWatchYet() {
        assertThat(run("elect -l a", 0)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"lock a", "lock a true", "elect a proposal"})
    void acquiresNothing(String line) {
        assertThat(run(line, 1)).isEqualTo("Error: context canceled\n");
        assertThat(member.kv().range(RangeRequest.of(KEYS)).join().count()).isZero();
    }

    private String run(String line, int exitCode) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        Output output = new Output(printed);
        Map<String, String> environment =
                Map.of("ETCDCTL_ENDPOINTS", member.clientUrls().get(0));
        Console console = new Console(
                InputStream.nullInputStream(),
                output,
                output,
                environment,
                new SystemTimer(),
                new InterruptingUser(),
                new Resources());

        assertThat(Programs.named("etcdctl").run(List.of(line.split(" ")), console))
                .isEqualTo(exitCode);
        return printed.toString(StandardCharsets.UTF_8);
    }

    /** Sends a signal as soon as the command listens for it. */
    static final class InterruptingUser implements Console.User {
        @Override
        public String askPassword(Console console, String prompt) {
            throw new AssertionError(prompt);
        }

        @Override
        public boolean isAtTerminal() {
            return false;
        }

        @Override
        public void onEnd(Runnable action) {
            action.run();
        }
    }
}
