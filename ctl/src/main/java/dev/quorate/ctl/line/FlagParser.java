/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.line;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.text.Quoted;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import picocli.CommandLine;
import picocli.CommandLine.IFactory;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Parses the flags and arguments of one command with picocli, by the rules and with the messages of pflag.
 *
 * <p>No lambda implements an interface of picocli, whose class files are too old for the JVM to archive such a lambda.
 */
final class FlagParser implements IFactory, IParameterPreprocessor {
    private final Map<String, Flag> flags;
    private final List<String> words = new ArrayList<>();
    private int beforeDashes = -1;

    private FlagParser(Map<String, Flag> flags) {
        this.flags = flags;
    }

    /**
     * Parses a command line.
     *
     * @param program name of the program
     * @param flags flags by name
     * @param line raw words after the name of the command
     * @throws UsageException if a flag is unknown or has an invalid value
     */
    static Arguments parse(String program, Map<String, Flag> flags, List<String> line) {
        FlagParser parser = new FlagParser(flags);
        Map<String, String> values = new HashMap<>();
        try {
            ParseResult parsed = new CommandLine(parser.command(line), parser).parseArgs(line.toArray(new String[0]));
            for (Flag flag : flags.values()) {
                OptionSpec option = parsed.matchedOption("--" + flag.name());
                if (option != null) { // the last value wins, except for lists
                    List<String> given = option.stringValues();
                    boolean adds = flag.kind() == Flag.Kind.STRINGS;
                    values.put(flag.name(), adds ? String.join(",", given) : given.getLast());
                }
            }
        } catch (ParameterException e) {
            throw e.getCause() instanceof UsageException usage ? usage : new UsageException(message(e, line));
        }
        return new Arguments(program, flags, values, parser.words, parser.beforeDashes);
    }

    private CommandSpec command(List<String> line) {
        CommandSpec command = CommandSpec.wrapWithoutInspection(null, this);
        command.parser()
                .allowOptionsAsOptionParameters(true)
                .endOfOptionsDelimiter("\0") // "--" is an option here, because commands need its position
                .expandAtFiles(false)
                .overwrittenOptionsAllowed(true)
                .unmatchedOptionsArePositionalParams(true);
        command.addOption(OptionSpec.builder("--").preprocessor(this).build());
        for (Flag flag : flags.values()) {
            String name = "--" + flag.name();
            if (flag.letter() == 0 && !mentions(line, name)) {
                continue; // each option adds to the start time
            }
            String[] names = flag.letter() == 0 ? new String[] {name} : new String[] {name, "-" + flag.letter()};
            command.addOption(
                    OptionSpec.builder(names).arity("1").preprocessor(this).build());
        }
        return command.addPositional(
                PositionalParamSpec.builder().index("0..*").preprocessor(this).build());
    }

    private static boolean mentions(List<String> line, String name) {
        for (String word : line) {
            if (word.contains(name)) {
                return true;
            }
        }
        return false;
    }

    /** Replaces the factory of picocli, which looks for Groovy in all jars. Only annotated classes need one. */
    @Override
    public <T> T create(Class<T> type) {
        throw new UnsupportedOperationException(type.getName());
    }

    /** Called for each flag and argument, before picocli takes the value of a flag from the words that remain. */
    @Override
    public boolean preprocess(Stack<String> rest, CommandSpec command, ArgSpec part, Map<String, Object> info) {
        if (part.isPositional()) {
            addWord(rest.pop());
            return true;
        }
        String separator = String.valueOf(info.get("separator")); // a space if nothing is attached
        Flag flag = flags.get(((OptionSpec) part).longestName().substring(2));
        if (flag == null) {
            readDashes(rest, separator);
            return true;
        }
        if (flag.kind() == Flag.Kind.BOOL && !separator.equals("=")) {
            rest.push("true");
        }
        if (!rest.isEmpty()) {
            check(flag, rest.peek());
        }
        return false;
    }

    private void addWord(String word) {
        if (word.length() > 1 && word.startsWith("-")) {
            throw new UsageException(unknownLetter(word));
        }
        words.add(word);
    }

    /** Handles a word that starts with two dashes and matches no flag: the end of the flags, or an unknown flag. */
    private void readDashes(Stack<String> rest, String separator) {
        if (!separator.equals(" ")) {
            String name = ByteText.decode(separator + rest.pop());
            throw new UsageException(
                    name.startsWith("-") || name.startsWith("=")
                            ? "bad flag syntax: --" + name
                            : "unknown flag: --" + name.split("=", 2)[0]);
        }
        beforeDashes = words.size();
        while (!rest.isEmpty()) {
            words.add(rest.pop());
        }
    }

    private static void check(Flag flag, String value) {
        try {
            flag.check(value);
        } catch (IllegalArgumentException e) {
            throw new UsageException("invalid argument " + Quoted.of(ByteText.bytes(value)) + " for \""
                    + flag.shownName() + "\" flag: " + e.getMessage());
        }
    }

    private static String unknownLetter(String word) {
        return "unknown shorthand flag: '" + word.charAt(1) + "' in " + ByteText.decode(word);
    }

    private static String message(ParameterException e, List<String> line) {
        if (e
                instanceof
                UnmatchedArgumentException unmatched) { // a short flag that follows a known one in the same word
            return unknownLetter(unmatched.getUnmatched().get(0).split(" \\(while processing", 2)[0]);
        }
        if (e instanceof MissingParameterException) {
            String last = line.getLast();
            char letter = last.charAt(last.length() - 1);
            return "flag needs an argument: " + (last.startsWith("--") ? last : "'" + letter + "' in -" + letter);
        }
        return FailureText.of(e);
    }
}
