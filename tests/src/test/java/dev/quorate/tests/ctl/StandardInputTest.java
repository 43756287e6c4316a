/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Program;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Commands that read lines of standard input. */
@Timeout(120)
class StandardInputTest {
    private final EmbeddedMember member =
            EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
    private final InProcessCtl ctl = new InProcessCtl(member.clientUrls().get(0));

    @AfterEach
    void stop() {
        member.close();
    }

    @Test
    @Tag("slow")
    void readsPasswordsWithAnyLineEnd() {
        ctl.run("user add root --interactive=false", "tulip");
        ctl.run("user grant-role root root", "");
        ctl.run("user add twice", "rose\r\nrose\r\n");
        ctl.run("user add changed:old", "");
        ctl.run("user passwd changed --interactive=false", "\ufefflily garden");
        assertThat(ctl.run("auth enable", "").exitCode()).isZero();

        assertThat(member.auth().authenticate("twice", "rose").join().token()).isNotEmpty();
        assertThat(member.auth().authenticate("changed", "lily garden").join().token())
                .isNotEmpty();
        assertThat(ctl.run("--user root:tulip put a b", "").out()).isEqualTo("OK\n");
        assertThat(ctl.run("--user root put a b", "tulip").out()).isEqualTo("OK\n");
        assertThat(ctl.run("--user root put a b", "tulip\r\n").out()).isEqualTo("OK\n");
        assertThat(ctl.run("--user root put a b", "").err()).contains("no password was entered");
    }

    @Test
    void storesNoPasswordThatWasNotRead() throws IOException {
        InputStream closed = InputStream.nullInputStream();
        closed.close();
        assertThat(ctl.run("user add u --interactive=false", closed).err()).startsWith("Error: read /dev/stdin: ");
        for (byte[] input : List.of(
                new byte[0],
                "\ufeff".getBytes(StandardCharsets.UTF_8),
                "café\n".getBytes(StandardCharsets.ISO_8859_1),
                "tulip".getBytes(StandardCharsets.UTF_16),
                "tulip".getBytes(StandardCharsets.UTF_16LE))) {
            assertThat(ctl.run("user add u --interactive=false", new ByteArrayInputStream(input))
                            .err())
                    .containsPattern("input is empty|UTF-8");
        }
        InputStream latin = new ByteArrayInputStream("café\n".getBytes(StandardCharsets.ISO_8859_1));
        assertThat(ctl.run("--user root get a", latin).err()).contains("the password is not UTF-8");
        assertThat(member.auth().userList().join().names()).isEmpty();
    }

    @Test
    void runsEachWholeLineOfAShell() {
        assertThat(ctl.run("shell", "\ufeffput x 1\r\n# 'tis a comment\r\nput y 2"))
                .isEqualTo(new Program(0, "OK\nOK\n", ""));
        assertThat(ctl.run("shell", "put x 'cut\nget x").err()).contains("the quote at character 7 is not closed");
        assertThat(ctl.run("shell", "put x 3\rput y 4\r").err()).contains("CR alone");
        assertThat(ctl.run("get x z", "").out()).isEqualTo("x\n1\ny\n2\n");
    }

    @Test
    void doesNotStoreTheRestOfAScriptAsAValue() {
        Program shell = ctl.run("shell", "put x 1\nput x\nput y 2\n");

        assertThat(shell.exitCode()).isEqualTo(1);
        assertThat(shell.err()).contains("the value is missing");
        assertThat(ctl.run("get x z", "").out()).isEqualTo("x\n1\ny\n2\n");
    }

    @Test
    @Tag("slow")
    void refusesAnInputAboveItsLimit() {
        Program refused = new Program(1, "", "Error: read /dev/stdin: it is larger than 16 MiB\n");
        String large = "x".repeat(17 << 20);

        assertThat(ctl.run("put a", large)).isEqualTo(refused);
        assertThat(ctl.run("txn", large)).isEqualTo(refused);
        assertThat(ctl.run("txn", ("x".repeat(1023) + "\n").repeat(17 << 10))).isEqualTo(refused);
        assertThat(ctl.run("put a --max-request-bytes 3145728", large + large).err())
                .contains("larger than 24 MiB");
        assertThat(ctl.run("user add u --interactive=false", large).err()).contains("larger than 1 MiB");
        assertThat(ctl.run("--user root get a", large).err()).contains("larger than 1 MiB");
    }

    @Test
    void refusesATransactionThatIsCutShort() {
        assertThat(ctl.run("txn", "\nput a 1\n\n ")).isEqualTo(new Program(3, "", "Error: EOF\n"));
        assertThat(ctl.run("txn", "\r\nput a 2\r\n\r\n\r\n").exitCode()).isZero();
        assertThat(ctl.run("get a", "").out()).isEqualTo("a\n2\n");
    }
}
