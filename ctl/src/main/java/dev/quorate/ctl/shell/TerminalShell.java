/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.shell;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.text.Words;
import dev.quorate.ctl.tool.CompleteCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jline.reader.Candidate;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.ParsedLine;
import org.jline.reader.UserInterruptException;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;

/** Reads commands from a terminal, with history and completion. Ctrl-C ends the current command, Ctrl-D the shell. */
final class TerminalShell {
    private static final String HISTORY = ".quoratectl_history";
    /** Lines that may contain passwords are not stored. */
    private static final String NOT_STORED = "*password*:*--user*:*user add*:*token*";

    private final Command root;
    private final Map<String, String> globalFlags;
    private final Console console;

    TerminalShell(Command root, Map<String, String> globalFlags, Console console) {
        this.globalFlags = globalFlags;
        this.root = root;
        this.console = console;
    }

    void run(Consumer<String> commands) throws IOException {
        Thread current = Thread.currentThread();
        try (Terminal terminal =
                TerminalBuilder.builder().system(true).nativeSignals(true).build()) {
            terminal.handle(Terminal.Signal.INT, signal -> current.interrupt());
            LineReader reader = LineReaderBuilder.builder()
                    .terminal(terminal)
                    .completer((any, line, candidates) -> complete(line, candidates))
                    .variable(LineReader.HISTORY_FILE, Path.of(System.getProperty("user.home"), HISTORY))
                    .variable(LineReader.HISTORY_IGNORE, NOT_STORED)
                    .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                    .build();
            while (true) {
                try {
                    // Pasted lines arrive as one text.
                    for (String line : Words.lines(ByteText.encode(reader.readLine("quorate> ")))) {
                        if (!current.isInterrupted()) {
                            commands.accept(line);
                        }
                    }
                } catch (UserInterruptException e) {
                    // Ctrl-C discards the line
                } catch (EndOfFileException e) {
                    return;
                } finally {
                    Thread.interrupted(); // Ctrl-C has ended the command, not the shell
                }
            }
        }
    }

    private void complete(ParsedLine line, List<Candidate> candidates) {
        List<String> words = new ArrayList<>();
        for (String word : line.words().subList(0, line.wordIndex())) {
            words.add(ByteText.encode(word));
        }
        words.add(ByteText.encode(line.word().substring(0, line.wordCursor())));
        for (String proposal : CompleteCommand.proposals(root, words, globalFlags, console)) {
            String[] parts = proposal.split("\t", 2);
            candidates.add(new Candidate(parts[0], parts[0], null, parts[1], null, null, true));
        }
        console.resources().close();
    }
}
