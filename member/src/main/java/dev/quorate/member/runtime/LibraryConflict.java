/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * Explains why a member does not link with the libraries of its host. The JVM decides what fits, so no working
 * combination is refused, and a start that succeeds pays nothing.
 */
@API(status = API.Status.INTERNAL)
public final class LibraryConflict {
    /** Limit for a chain of causes, which can be a cycle. */
    private static final int CAUSES_MAX = 20;

    private static final Pattern JAR = Pattern.compile("([^/]+)\\.jar!?/(?!.*\\.jar)");

    /** An entry of {@code libraries.txt}, which describes the fields. */
    private record Library(String name, String packages, String samples, String needs) {
        /** Relocated copies have a prefix, and do not match. */
        boolean isNamedIn(String text) {
            return Pattern.compile("(?<![\\w./])L?(" + packages.replace(".", "[./]") + ")[./]")
                    .matcher(text)
                    .find();
        }
    }

    private LibraryConflict() {}

    /** Returns the explanation; empty if the failure is of another kind. */
    public static Optional<String> in(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(CAUSES_MAX)
                .filter(LibraryConflict::isConflict)
                .findFirst()
                .map(LibraryConflict::explain);
    }

    /** The JVM keeps only the text of an error in a static initializer, for later attempts. */
    private static boolean isConflict(Throwable error) {
        return error instanceof IncompatibleClassChangeError
                || error instanceof VerifyError
                || error instanceof ClassFormatError
                || (error instanceof NoClassDefFoundError && error.getCause() instanceof ClassNotFoundException)
                || (error instanceof ExceptionInInitializerError
                        && error.toString().matches("(?s).*\\.(NoSuch\\w+|NoClassDefFound)Error.*"));
    }

    private static String explain(Throwable error) {
        List<Library> libraries = libraries();
        String thrower = thrower(error);
        Library library = Stream.of(error.toString(), thrower)
                .flatMap(text -> libraries.stream().filter(each -> each.isNamedIn(text)))
                .findFirst()
                .orElse(libraries.getLast());
        return library.name + " the libraries on the class path (" + error + "). Found: "
                + jars(library.samples + " " + thrower) + ". " + library.needs;
    }

    private static List<Library> libraries() {
        try (InputStream in = Objects.requireNonNull(LibraryConflict.class.getResourceAsStream("libraries.txt"))) {
            return Stream.of(new String(in.readAllBytes(), StandardCharsets.UTF_8).split("(\\r?\\n){2}"))
                    .skip(1)
                    .map(entry -> entry.lines().toList())
                    .map(lines -> new Library(lines.get(0), lines.get(1), lines.get(2), lines.get(3)))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String thrower(Throwable error) {
        return Arrays.stream(error.getStackTrace())
                .filter(frame -> !"java.base".equals(frame.getModuleName()))
                .map(StackTraceElement::getClassName)
                .findFirst()
                .orElse("");
    }

    /** Uses the file names, because not all jars state their version inside. */
    private static String jars(String classes) {
        String names = Stream.of(classes.split(" "))
                .map(sample -> jarOf(String.valueOf(
                        LibraryConflict.class.getClassLoader().getResource(sample.replace('.', '/') + ".class"))))
                .flatMap(Optional::stream)
                .distinct()
                .collect(Collectors.joining(", "));
        return names.isEmpty() ? "none of the jars" : names;
    }

    /** Returns the name of the innermost jar in the URL of a resource. */
    public static Optional<String> jarOf(String resource) {
        Matcher jar = JAR.matcher(resource);
        return jar.find() ? Optional.of(jar.group(1)) : Optional.empty();
    }
}
