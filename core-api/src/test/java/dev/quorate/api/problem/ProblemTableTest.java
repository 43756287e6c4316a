/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.problem;

import static dev.quorate.api.testing.GeneratedPage.markdown;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.testing.GeneratedPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Generates the table of problem codes in {@code docs/operators/troubleshooting.md} from {@link ProblemCode}. */
class ProblemTableTest {
    @Test
    void listsTheDeclaredProblems() throws IOException {
        String source = Files.readString(Path.of("src/main/java/dev/quorate/api/problem/ProblemCode.java"))
                .replaceAll("\\s+(\\*\\s+)*", " ");
        StringBuilder table = new StringBuilder("\n| Code | Reported when | Remedy |\n| --- | --- | --- |\n");
        for (ProblemCode code : ProblemCode.values()) {
            int end = source.indexOf(" */ " + code.name() + "(");
            assertThat(end)
                    .as("%s needs a Javadoc comment that says when it is reported", code)
                    .isPositive();
            String comment = source.substring(source.lastIndexOf("/** ", end) + 4, end);
            String[] paragraphs = comment.split(" <p>", 2);
            String remedy = Character.toUpperCase(code.remedy().charAt(0))
                    + code.remedy().substring(1) + "." + (paragraphs.length > 1 ? " " + paragraphs[1] : "");
            table.append("| `" + code.text() + "` | " + markdown(paragraphs[0]) + " | " + markdown(remedy) + " |\n");
        }
        GeneratedPage.check("troubleshooting.md", "core-api", getClass(), table.toString());
    }
}
