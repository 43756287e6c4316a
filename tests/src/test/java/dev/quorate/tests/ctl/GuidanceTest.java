/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.harness.Program;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Suggestions, completion, warnings and differences, with which the command line guides a person. */
class GuidanceTest {
    private static EmbeddedMember member;

    @BeforeAll
    static void start() {
        member = EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
        run("quoratectl put key value");
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    @ParameterizedTest
    @CsvSource({
        "quoratectl ls, tree",
        "quoratectl cp a b, export;import",
        "quoratectl set a b, put",
        "quoratectl delete a, del",
        "quoratectl status, endpoint status;doctor",
        "quoratectl member rm 1, remove",
        "quoratectl user ls, list",
        "quoratectl lease delete 1, revoke",
        "quoratectl wacth, auth;watch",
        "etcdctl set a b, del;get;put;user"
    })
    void suggestsWhatTheUserMeans(String line, String commands) {
        Program result = run(line);

        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err()).contains("Did you mean this?\n\t" + commands.replace(";", "\n\t") + "\n\n");
    }

    @Test
    void answersTheFlagForTheVersionOnlyUnderItsOwnName() {
        assertThat(run("quoratectl --version")).isEqualTo(run("quoratectl version"));
        assertThat(run("quoratectl --debug --version")).isEqualTo(run("quoratectl version"));
        assertThat(run("etcdctl --version").err()).startsWith("Error: unknown flag: --version");
    }

    @ParameterizedTest
    @CsvSource({
        "'get -w ', fields json protobuf simple table",
        "-w j, json",
        "get key --write-out t, table",
        "get --write-out=j, --write-out=json",
        "get --write-out = j, json", // Bash splits a word at the equals sign
        "export --format =, json yaml",
        "'import --format ', json yaml",
        "get --sort-by V, VALUE VERSION",
        "get --limit k, ''",
        "get -w json k, key",
        "get --prefix k, key"
    })
    void completesTheValueOfAFlag(String line, String proposals) {
        assertThat(run("quoratectl __complete -- " + line)
                        .out()
                        .lines()
                        .map(each -> each.substring(0, each.indexOf('\t')))
                        .collect(Collectors.joining(" ")))
                .isEqualTo(proposals);
    }

    @Test
    void rejectsSurplusArgumentsOnlyUnderItsOwnName() {
        for (String request : List.of("put key hello world", "get a b c d", "del a z")) {
            for (Program result :
                    List.of(run("quoratectl " + request), run("quoratectl txn", "\n" + request + "\n\n\n"))) {
                assertThat(result.exitCode()).as(request).isEqualTo(128);
                assertThat(result.err()).contains("quote a key");
            }
        }
        assertThat(run("quoratectl del a z").err()).contains("add --range");
        assertThat(run("quoratectl get key")).isEqualTo(new Program(0, "key\nvalue\n", ""));
        assertThat(run("quoratectl del --range x z")).isEqualTo(new Program(0, "0\n", ""));

        assertThat(run("quoratectl put greeting hello")).isEqualTo(new Program(0, "OK\n", ""));
        assertThat(run("etcdctl put greeting hello world")).isEqualTo(new Program(0, "OK\n", ""));
        assertThat(run("etcdctl txn", "\nput a b c\n\n\n")).isEqualTo(new Program(0, "SUCCESS\n\nOK\n", ""));
    }

    @Test
    void printsOnlyTheLinesThatHaveChanged() {
        String before = lines("line", 20_000);
        String after = before.replace("line 3\n", "three\n")
                .replace("line 9000\n", "")
                .replace("line 19990\n", "line 19990\nnew\n");

        assertThat(change("edited", before, after)).isEqualTo("  - line 3\n  + three\n  - line 9000\n  + new\n");
    }

    @Test
    void saysWhenThereAreTooManyDifferences() {
        String printed = change("replaced", "first\n" + lines("old", 1500), "first\n" + lines("new", 1500));

        assertThat(printed).startsWith("  (too many differences").hasLineCount(3001);
        assertThat(printed).contains("  - old 1499\n  + new 0\n").doesNotContain("first");
        assertThat(change("grown", "first\n", "first\n" + lines("new", 3000)))
                .startsWith("  + new 0\n")
                .hasLineCount(3000);
    }

    /** Stores two values, and returns what the history prints for the second. */
    private static String change(String key, String before, String after) {
        run("quoratectl put " + key, before);
        run("quoratectl put " + key, after);
        return run("quoratectl history " + key).out().split("version 2\n", 2)[1];
    }

    private static String lines(String word, int count) {
        return IntStream.range(0, count).mapToObj(i -> word + " " + i + "\n").collect(Collectors.joining());
    }

    private static Program run(String line) {
        return run(line, "");
    }

    private static Program run(String line, String input) {
        return CommandLines.runInRealTime(
                List.of(line.split(" ", -1)),
                Map.of("ETCDCTL_ENDPOINTS", member.clientUrls().get(0).toString()),
                input);
    }
}
