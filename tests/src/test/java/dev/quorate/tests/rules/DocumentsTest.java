/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.tests.harness.FaultyWrites;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compiles and runs the Java blocks of the documents. A block is the body of a method, which may use the variables
 * {@code store} and {@code directory}, which are empty. Its output must be the lines that its comments announce as
 * {@code // prints TEXT}.
 */
@Timeout(120)
class DocumentsTest {
    private static final String IMPORTS = Stream.of(
                    "dev.quorate",
                    "dev.quorate.api.bytes",
                    "dev.quorate.api.model",
                    "dev.quorate.api.storage",
                    "dev.quorate.api.storage.contract",
                    "dev.quorate.server.embed",
                    "java.nio.file",
                    "java.time",
                    "java.util")
            .map(name -> "import " + name + ".*;\n")
            .collect(Collectors.joining());
    private static final List<String> PAGES = List.of("README.md", "docs/java/embedding.md", "docs/java/reference.md");

    private static final Pattern BLOCK = Pattern.compile("(?ms)^```java\\R(.*?)^```");
    private static final Pattern IMPORT = Pattern.compile("(?m)^import [^;]*;");
    private static final Pattern PRINTS = Pattern.compile("// prints (.*)");

    @TempDir
    static Path classes;

    record Block(String page, long line, String code) {
        String className() {
            return page.replaceAll("\\W", "_") + "_" + line;
        }

        String source() {
            String imports = String.join(
                    " ",
                    IMPORT.matcher(code).results().map(found -> found.group()).toList());
            return IMPORTS
                    + String.format(
                            Locale.ROOT,
                            """
            %s
            public class %s {
                public static Quorate store;
                public static Path directory;
                public static java.io.PrintStream out;
                public static void run() throws Exception {
            %s
                }
            }
            """,
                            imports,
                            className(),
                            IMPORT.matcher(code).replaceAll("").replace("System.out", "out"));
        }

        @Override
        public String toString() {
            return page + ":" + line;
        }
    }

    static List<Block> blocks() throws IOException {
        List<Block> blocks = new ArrayList<>();
        for (String page : PAGES) {
            String text = Files.readString(Path.of("..", page));
            Matcher found = BLOCK.matcher(text);
            while (found.find()) {
                blocks.add(new Block(
                        page, text.substring(0, found.start(1)).lines().count(), found.group(1)));
            }
        }
        assertThat(blocks).extracting(Block::page).containsAll(PAGES);
        return blocks;
    }

    @BeforeAll
    static void compile() throws IOException {
        List<String> arguments = new ArrayList<>(
                List.of("-proc:none", "-encoding", "UTF-8", "-cp", System.getProperty("java.class.path")));
        for (Block block : blocks()) {
            arguments.add(Files.writeString(classes.resolve(block.className() + ".java"), block.source())
                    .toString());
        }
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler().run(null, errors, errors, arguments.toArray(String[]::new));
        assertThat(status).as(errors.toString(UTF_8)).isZero();
    }

    @ParameterizedTest
    @MethodSource("blocks")
    void printsTheAnnouncedLines(Block block, @TempDir Path directory) throws Exception {
        try (Quorate store = Quorate.open("mem:")) {
            run(block, store, directory);
        }
    }

    static Stream<Block> blocksWithReceipts() throws IOException {
        return blocks().stream().filter(block -> block.code.contains("receipts/"));
    }

    @ParameterizedTest
    @MethodSource("blocksWithReceipts")
    void printsTheSameIfEachFirstResponseIsLost(Block block, @TempDir Path directory) throws Exception {
        AtomicInteger writes = new AtomicInteger();
        FaultyWrites faults = send -> writes.incrementAndGet() % 2 == 1 ? FaultyWrites.loseResponse(send) : send.get();
        try (Quorate store = Quorate.open("mem:");
                Quorate faulty = Quorate.builder(FaultyWrites.around(store.services(), faults))
                        .open()) {
            run(block, faulty, directory);
        }
        assertThat(writes).hasValueGreaterThan(1);
    }

    private void run(Block block, Quorate store, Path directory) throws Exception {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        try (URLClassLoader loader = new URLClassLoader(
                new URL[] {classes.toUri().toURL()}, getClass().getClassLoader())) {
            Class<?> program = loader.loadClass(block.className());
            program.getField("store").set(null, store);
            program.getField("directory").set(null, directory);
            program.getField("out").set(null, new PrintStream(output, true, UTF_8));
            program.getMethod("run").invoke(null);
        }
        assertThat(output.toString(UTF_8).lines())
                .containsExactlyElementsOf(PRINTS.matcher(block.code)
                        .results()
                        .map(found -> found.group(1))
                        .toList());
    }
}
