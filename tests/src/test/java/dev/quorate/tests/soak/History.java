/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import com.google.gson.Gson;
import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** The file to which all clients append their calls, and the faults of the run. Thread-safe. */
final class History implements AutoCloseable {
    private static final Gson JSON = new Gson();

    /** A fault or a task, with its times in seconds of the run. */
    record Mark(String name, double from, double to) {}

    final Path file;

    private final long startNanos = System.nanoTime();
    private final List<Mark> marks = new CopyOnWriteArrayList<>();
    private final FileOutputStream out;
    private final BufferedReader in;
    private final StringBuilder unread = new StringBuilder();
    private final Map<String, Line> lastCalls = new TreeMap<>();
    private final Map<String, Line> lastSuccesses = new HashMap<>();

    History(Path file) throws IOException {
        this.file = file;
        out = new FileOutputStream(file.toFile(), true);
        in = Files.newBufferedReader(file);
    }

    /** One line of the file. The type {@code record} of the checker describes the fields. */
    static final class Line {
        final String client;
        final String kind;
        long start = System.nanoTime();
        long end;
        String outcome = "ok";

        @Nullable
        String error;

        @Nullable
        String key;

        @Nullable
        String value;

        @Nullable
        String expected;

        @Nullable
        String seen;

        long revision;
        long number;

        @Nullable
        List<String> events;

        Line(String client, String kind) {
            this.client = client;
            this.kind = kind;
        }

        @Override
        public String toString() {
            return JSON.toJson(this);
        }
    }

    /** Appends a line with one write, so that the lines of different processes do not mix. */
    void add(Line line) {
        line.end = System.nanoTime();
        try {
            out.write((line + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    double seconds() {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    /** Prints a step of the run, with the time of the members' logs and that of the history. */
    void say(String text) {
        System.out.printf(
                Locale.ROOT, "%s %d %s%n", Instant.now().truncatedTo(ChronoUnit.MILLIS), System.nanoTime(), text);
    }

    /** Records a fault or a task that has just ended. Its line has no client. */
    void mark(String name, double from) {
        marks.add(new Mark(name, from, seconds()));
        Line line = new Line("", name);
        line.start = startNanos + (long) (from * 1e9);
        add(line);
    }

    /** Records a fact for the checker, with its revision or 0. Its line has no client. */
    void note(String kind, long revision) {
        Line line = new Line("", kind);
        line.revision = revision;
        add(line);
    }

    /** Returns whether a call has overlapped a fault of some name. */
    boolean overlaps(Line call, String name) {
        return marks.stream()
                .anyMatch(mark -> mark.name().equals(name)
                        && mark.from() < (call.end - startNanos) / 1e9
                        && (call.start - startNanos) / 1e9 < mark.to());
    }

    List<Mark> marks() {
        return marks;
    }

    /**
     * Returns the last call of each client that has had no success since a time, or whose watch is before a revision.
     */
    synchronized List<Line> stalledClients(long sinceNanos, long revision) throws IOException {
        for (int next = in.read(); next >= 0; next = in.read()) { // the last line may be incomplete
            unread.append((char) next);
            if (next == '\n') {
                Line line = JSON.fromJson(unread.toString(), Line.class);
                unread.setLength(0);
                lastCalls.put(line.client, line);
                if (line.outcome.equals("ok")) {
                    lastSuccesses.put(line.client, line);
                }
            }
        }
        return lastCalls.values().stream()
                .filter(call -> !call.client.isEmpty())
                .filter(call -> {
                    Line last = lastSuccesses.get(call.client);
                    return last == null
                            || last.start < sinceNanos
                            || (last.client.contains("watch") && last.revision < revision);
                })
                .toList();
    }

    @Override
    public void close() throws IOException {
        out.close();
        in.close();
    }
}
