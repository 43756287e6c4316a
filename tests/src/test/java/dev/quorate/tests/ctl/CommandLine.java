/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.ctl.text.Words;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A line of {@code command-lines.txt}.
 *
 * @param text the line
 * @param codeOnly whether only the exit code is compared
 * @param process whether our program must run as a process
 * @param environment additional environment variables
 * @param program name of the program
 * @param arguments raw arguments
 * @param input raw standard input
 */
// More than seven components: the parts of a line
record CommandLine(
        String text,
        boolean codeOnly,
        boolean process,
        Map<String, String> environment,
        String program,
        List<String> arguments,
        String input) {
    static CommandLine parse(String text) {
        String rest = text;
        boolean codeOnly = rest.startsWith("~ ");
        boolean process = rest.startsWith("! ");
        if (codeOnly || process) {
            rest = rest.substring(2);
        }
        int inputAt = rest.indexOf(" <<< ");
        String input = inputAt < 0
                ? ""
                : Words.split(ByteText.encode(rest.substring(inputAt + 5))).get(0);
        List<String> words = Words.split(ByteText.encode(inputAt < 0 ? rest : rest.substring(0, inputAt)));
        Map<String, String> environment = new HashMap<>();
        int first = 0;
        while (words.get(first).matches("[A-Z_]+=.*")) {
            String[] variable = words.get(first).split("=", 2);
            environment.put(variable[0], variable[1]);
            first++;
        }
        return new CommandLine(
                text, codeOnly, process, environment, words.get(first), words.subList(first + 1, words.size()), input);
    }
}
