/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.line;

import static dev.quorate.api.testing.GeneratedPage.markdown;

import dev.quorate.api.testing.GeneratedPage;
import dev.quorate.ctl.Programs;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Generates the reference in {@code docs/operators/command-line.md} from the declarations of the commands. */
class CommandPageTest {
    /** Commands that {@code compat/etcdctl} has, but that etcd's own etcdctl lacks, wholly or in part. */
    private static final Set<String> ALSO =
            Set.of("lease prune", "migrate", "snapshot restore", "snapshot save", "snapshot status");

    @Test
    void listsTheCommandsThatEtcdctlLacks() throws IOException {
        Set<String> shared = below(Programs.named("etcdctl").root())
                .map(CommandPageTest::name)
                .filter(name -> !ALSO.contains(name))
                .collect(Collectors.toSet());
        StringBuilder index = new StringBuilder("\n| Command | Purpose |\n| --- | --- |\n");
        StringBuilder sections = new StringBuilder();
        for (Command command : below(Programs.named("quoratectl").root()).toList()) {
            String name = name(command);
            if (!shared.contains(name)
                    && (command.action() != null || !command.description().isEmpty())) {
                index.append("| [`" + name + "`](#" + name.replace(' ', '-') + ") | " + markdown(command.summary())
                        + ". |\n");
                sections.append(section(command));
            }
        }
        GeneratedPage.check("command-line.md", "ctl", getClass(), index.toString() + sections);
    }

    private static Stream<Command> below(Command parent) {
        return parent.shownChildren().stream().flatMap(child -> Stream.concat(Stream.of(child), below(child)));
    }

    private static String name(Command command) {
        return command.path().substring(command.path().indexOf(' ') + 1);
    }

    private static String section(Command command) {
        String arguments = command.usage().substring(command.name().length());
        StringBuilder text =
                new StringBuilder("\n### `" + name(command) + "`\n\n`" + command.path() + arguments + "`\n");
        String description = command.description().isEmpty() ? command.summary() + "." : command.description();
        for (String paragraph : description.split("\n\n", -1)) {
            boolean example = paragraph.startsWith("    ");
            text.append("\n" + (example ? paragraph : markdown(paragraph.replaceAll("\n(?!- ) *", " "))) + "\n");
        }
        List<Flag> flags = command.localFlags().values().stream()
                .filter(flag -> !flag.name().equals("help"))
                .toList();
        if (!flags.isEmpty()) {
            text.append("\n| Flag | Default | Meaning |\n| --- | --- | --- |\n");
            flags.forEach(flag -> text.append(row(flag)));
        }
        return text.toString();
    }

    private static String row(Flag flag) {
        String value = Set.of("", "0", "false").contains(flag.value()) ? "" : "`" + flag.value() + "`";
        return "| `" + (flag.shownName() + " " + flag.kind().shown()).strip() + "` | "
                + (flag.required() ? "required" : value) + " | " + markdown(flag.summary()) + " |\n";
    }
}
