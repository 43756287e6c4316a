/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.mutation;

import com.sun.management.ThreadMXBean;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.seed.TestSeed;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;

/**
 * Checks that a parser throws only its declared exception, and that its work is in proportion to its input. Any other
 * exception, a failed assertion or a stack overflow fails the test. Every new parser needs such a test:
 *
 * <pre>{@code
 * new Mutations(IOException.class, Endpoint::parse).checkMutationsOf("https://[::1]:2379/a", "unix:///a/b");
 * }</pre>
 *
 * <p>Under Maven, the test tries 3,000 random edits of the valid inputs. The property {@code quorate.mutations} sets
 * that number, and a failure prints the {@link TestSeed} that reproduces it. Under {@code dev/test/fuzz}, the
 * coverage-guided fuzzer Jazzer generates the inputs instead.
 *
 * <p>A parser that verifies checksums would reject nearly all such input at once. The fuzz tests of the WAL, the h2
 * journal and bbolt's meta pages therefore compute the checksums after they have changed the input. Other tests corrupt
 * real files: {@code WalFuzzTest}, {@code DamageTest}, {@code DamagedDataTest} and
 * {@code DurableStorageEngineContract}. Only the last of these covers the block checksums of h2.
 *
 * <p>Inputs are strings of the characters 0 to 255. A parser of bytes converts them with {@link #bytes}. Not
 * thread-safe.
 */
public final class Mutations {
    /** Parser under test. It runs on the calling thread. */
    @FunctionalInterface
    public interface Parser {
        /** Parses one input, and may check the result. */
        void parse(String input) throws Exception;
    }

    private static final int COUNT = Integer.getInteger("quorate.mutations", 3000);
    private static final int EDITS_MAX = 4;
    private static final int SHOWN_CHARS_MAX = 300;
    private static final String SYNTAX = "\0\t\n\r \"#%&'+,-./0129:;=?@[\\]e{}\177\200\303\377";
    private static final List<String> NUMBERS =
            List.of("-1", "2147483648", "9223372036854775808", "18446744073709551616", "1e2147483647");

    /** Leaves room for objects per character. Quadratic copying of 10 kB exceeds it already. */
    private static final long ALLOCATED_PER_CHAR_MAX = 1000;

    /** Covers classes that the first input loads. */
    private static final long ALLOCATED_BASE_MAX = 16 << 20;

    private final Random random = TestSeed.random();
    private final List<Class<? extends Exception>> declared = new ArrayList<>();
    private final Parser parser;
    private int count = COUNT;

    /** Creates the checks for a parser that refuses invalid input with the {@code declared} exception. */
    public Mutations(Class<? extends Exception> declared, Parser parser) {
        this.declared.add(declared);
        this.parser = parser;
    }

    /** Creates the checks for a family of parsers. Each gets every input, which is valid if one of them accepts it. */
    public static Mutations ofFamily(Class<? extends RuntimeException> declared, List<Consumer<Bytes>> parsers) {
        return new Mutations(declared, input -> {
            List<RuntimeException> refusals = new ArrayList<>();
            for (Consumer<Bytes> parser : parsers) {
                try {
                    parser.accept(Bytes.wrap(bytes(input)));
                } catch (RuntimeException e) {
                    if (!declared.isInstance(e)) {
                        throw e;
                    }
                    refusals.add(e);
                }
            }
            if (refusals.size() == parsers.size()) {
                throw refusals.get(0);
            }
        });
    }

    /** Returns one byte for each character of an input. */
    public static byte[] bytes(String input) {
        return input.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Returns one character for each byte. */
    public static String input(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    /** Returns one character for each byte. */
    public static String input(Bytes bytes) {
        return input(bytes.toArray());
    }

    /** Declares a further exception. */
    public Mutations or(Class<? extends Exception> alsoDeclared) {
        declared.add(alsoDeclared);
        return this;
    }

    /** Divides the number of random changes, for a parser that needs a millisecond or more for each input. */
    public Mutations slow() {
        count = COUNT / 10;
        return this;
    }

    /**
     * Parses valid inputs, which must be accepted, and then random changes of them. A test method calls this once, and
     * is thereby a target of {@code dev/test/fuzz}, under which Jazzer makes the changes.
     */
    public void checkMutationsOf(String... valid) {
        for (String input : valid) {
            if (!accepts(input)) {
                throw new AssertionError("a valid input is refused: " + shown(input));
            }
        }
        String fuzzFolder = System.getProperty("quorate.fuzz.folder");
        if (fuzzFolder != null) {
            GuidedRun.start(Path.of(fuzzFolder), this::accepts, valid);
        }
        for (int i = 0; i < count; i++) {
            StringBuilder input = new StringBuilder(valid[random.nextInt(valid.length)]);
            for (int edits = 1 + random.nextInt(EDITS_MAX); edits > 0; edits--) {
                edit(input, valid[random.nextInt(valid.length)]);
            }
            accepts(input.toString());
        }
    }

    /**
     * Parses an input of up to {@code length} characters: a start, a unit as often as it fits, and an end. Work is
     * measured as allocated bytes; a slow loop that allocates nothing is left to the timeout of the test.
     *
     * @return whether the parser accepted the input
     */
    public boolean checkLargest(int length, String start, String unit, String end) {
        String input = start + unit.repeat((length - start.length() - end.length()) / unit.length()) + end;
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        boolean accepted = accepts(input);
        long allocated = threads.getCurrentThreadAllocatedBytes() - before;
        if (allocated > ALLOCATED_BASE_MAX + ALLOCATED_PER_CHAR_MAX * input.length()) {
            throw new AssertionError(allocated + " bytes were allocated for " + shown(input));
        }
        return accepted;
    }

    private void edit(StringBuilder input, String other) {
        int from = random.nextInt(input.length() + 1);
        int to = Math.min(input.length(), from + random.nextInt(8));
        switch (random.nextInt(10)) {
            case 0 -> input.delete(from, to);
            case 1 -> input.setLength(from);
            case 2 -> input.insert(from, (char) random.nextInt(256));
            case 3 -> input.insert(from, SYNTAX.charAt(random.nextInt(SYNTAX.length())));
            case 4 -> input.replace(from, from + 1, String.valueOf(SYNTAX.charAt(random.nextInt(SYNTAX.length()))));
            case 5 -> input.replace(from, to, NUMBERS.get(random.nextInt(NUMBERS.size())));
            case 6 -> input.insert(from, input.substring(from, to).repeat(1 + random.nextInt(20)));
            case 7, 8 -> input.replace(from, from + 1, String.valueOf((char) random.nextInt(256))); // keeps offsets
            default -> input.replace(from, to, other.substring(random.nextInt(other.length() + 1)));
        }
    }

    private boolean accepts(String input) {
        try {
            parser.parse(input);
            return true;
        } catch (Exception | StackOverflowError | AssertionError e) {
            if (declared.stream().anyMatch(type -> type.isInstance(e))) {
                return false;
            }
            throw new AssertionError(TestSeed.option(TestSeed.VALUE) + ": " + shown(input), e);
        }
    }

    private static String shown(String input) {
        StringBuilder shown = new StringBuilder("\"");
        input.chars()
                .limit(SHOWN_CHARS_MAX)
                .forEach(c -> shown.append(
                        c >= ' ' && c <= '~'
                                ? Character.toString(c)
                                : "\\x" + HexFormat.of().toHexDigits((byte) c)));
        return shown + "\" (" + input.length() + " characters)";
    }
}
