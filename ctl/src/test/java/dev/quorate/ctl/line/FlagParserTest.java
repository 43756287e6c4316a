/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.line;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.mutation.Mutations;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FlagParserTest {
    private static final Command GET = new Command("get", "")
            .flags(
                    Flag.bool("prefix", "").letter('p'),
                    Flag.number("limit", 3, ""),
                    Flag.string("write-out", "simple", "").letter('w'),
                    Flag.strings("endpoints", "a", ""));

    private static Arguments parse(String... words) {
        return GET.parse(List.of(words));
    }

    @Test
    void acceptsFlagsBetweenArguments() {
        Arguments parsed = parse("a", "--prefix", "b", "--limit", "5", "-wjson", "--", "--c");
        assertThat(parsed.bool("prefix")).isTrue();
        assertThat(parsed.number("limit")).isEqualTo(5);
        assertThat(parsed.text("write-out")).isEqualTo("json");
        assertThat(parsed.textsFrom(0)).containsExactly("a", "b", "--c");
        assertThat(parsed.countBeforeDashes()).isEqualTo(2);
    }

    @Test
    void doesNotConsumeTheArgumentAfterABooleanFlag() {
        assertThat(parse("--prefix", "false").textsFrom(0)).containsExactly("false");
        assertThat(parse("--prefix=false").bool("prefix")).isFalse();
    }

    @Test
    void takesAnyWordAsTheValueOfOtherFlags() {
        assertThat(parse("--write-out", "--prefix").text("write-out")).isEqualTo("--prefix");
        assertThat(parse("--write-out", "--", "a").text("write-out")).isEqualTo("--");
    }

    @Test
    void addsRepeatedListsAndReplacesOtherFlags() {
        Arguments parsed = parse("--endpoints", "x,y", "--endpoints=z", "--limit=1", "--limit=2");
        assertThat(parsed.texts("endpoints")).containsExactly("x", "y", "z");
        assertThat(parsed.number("limit")).isEqualTo(2);
        assertThat(parse().texts("endpoints")).containsExactly("a");
    }

    @Test
    void namesTheProblemLikePflag() {
        assertThatThrownBy(() -> parse("--foo")).hasMessage("unknown flag: --foo");
        assertThatThrownBy(() -> parse("-x")).hasMessage("unknown shorthand flag: 'x' in -x");
        assertThatThrownBy(() -> parse("--limit")).hasMessage("flag needs an argument: --limit");
        assertThatThrownBy(() -> parse("--limit=x"))
                .hasMessage(
                        "invalid argument \"x\" for \"--limit\" flag: strconv.ParseInt: parsing \"x\": invalid syntax");
        assertThatThrownBy(() -> parse("--prefix="))
                .hasMessage("invalid argument \"\" for \"-p, --prefix\" flag: strconv.ParseBool: parsing \"\":"
                        + " invalid syntax");
        assertThatThrownBy(() -> parse("--=x")).hasMessage("bad flag syntax: --=x");
    }

    @Test
    void readsSeveralLettersInOneWord() {
        Arguments parsed = parse("-pwjson", "a");
        assertThat(parsed.bool("prefix")).isTrue();
        assertThat(parsed.text("write-out")).isEqualTo("json");
        assertThat(parsed.textsFrom(0)).containsExactly("a");
        assertThatThrownBy(() -> parse("-pxy")).hasMessage("unknown shorthand flag: 'x' in -xy");
        assertThatThrownBy(() -> parse("-pw")).hasMessage("flag needs an argument: 'w' in -w");
    }

    @Test
    void takesNoNegativeNumberAsAnArgument() {
        assertThatThrownBy(() -> parse("-12")).hasMessage("unknown shorthand flag: '1' in -12");
        assertThat(parse("-", "--", "-12").textsFrom(0)).containsExactly("-", "-12");
    }

    @Test
    void findsCommandsByUniquePrefix() {
        Command root = new Command("p", "")
                .inheritedFlags(Flag.string("user", "", ""))
                .add(new Command("member", "").add(new Command("list", "")), new Command("move-leader", ""));
        assertThat(CommandFinder.find(root, List.of("mem", "l")).command().path())
                .isEqualTo("p member list");
        assertThat(CommandFinder.find(root, List.of("m")).command()).isSameAs(root);
        assertThat(CommandFinder.find(root, List.of("--user", "member", "mo"))
                        .command()
                        .name())
                .isEqualTo("move-leader");
        assertThat(CommandFinder.find(root, List.of("--", "member")).command()).isSameAs(root);
    }

    @Test
    void completesCommandsAndFlags() {
        Command root = new Command("p", "").add(GET, new Command("put", "stores"));
        assertThat(Completion.of(root, List.of("pu")).candidates())
                .containsExactly(java.util.Map.entry("put", "stores"));
        assertThat(Completion.of(root, List.of("get", "--li")).candidates()).containsOnlyKeys("--limit");
        assertThat(Completion.of(root, List.of("get", "k", "")).candidates()).isEmpty();
    }

    @Test
    @Tag("slow")
    void parsesOrRefusesMutatedLines() {
        new Mutations(UsageException.class, line -> parse(line.split(" ")))
                .checkMutationsOf("a --prefix=T --limit 0x1_f -pwjson -- --c", "--endpoints a,\"b\" -w=x --limit=-0b1");
    }
}
