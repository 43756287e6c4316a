/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.careless;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.View;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.waiting.Conditions;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Application that writes under a lock, leads, is registered, and has a watch and a view. It opens its store once. It
 * takes commands from its standard input, and reports on its standard output; see {@link Application}.
 */
final class CarelessProgram {
    private static final Duration TTL = Duration.ofSeconds(3);
    private static final Duration WRITE_PAUSE = Duration.ofMillis(20);
    private static final String PADDING = " " + "x".repeat(2000);

    /** Has no buffer, so that a full heap cannot tear a line. */
    private static final FileOutputStream OUT = new FileOutputStream(FileDescriptor.out);

    private final Quorate store;
    private final String name;
    private final AtomicInteger leaderTasks = new AtomicInteger();
    private View view;
    private Subscription watch;
    private volatile long watchedRevision;
    private volatile boolean stopping;
    private volatile Object @Nullable [] ballast;
    private @Nullable Hold hold; // confined to the writer, like the next field
    private long writes;

    private CarelessProgram(Quorate store, String name) {
        this.store = store;
        this.name = name;
        view = store.view("latest/");
        watch = watch();
    }

    /** Takes the URL of the store and a name for this process. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Quorate store;
        try {
            store = Quorate.builder(arguments[0]).ttl(TTL).open();
        } catch (RuntimeException e) {
            report("refused " + FailureText.of(e));
            return;
        }
        try (store) {
            new CarelessProgram(store, arguments[1]).run();
        }
    }

    private static void report(String line) throws IOException {
        OUT.write((line.replace('\n', ' ') + "\n").getBytes(UTF_8));
    }

    private Subscription watch() {
        return store.watch(
                "latest/", changes -> watchedRevision = changes.get(0).revision());
    }

    private void run() throws IOException, InterruptedException {
        store.register("services/" + name, "up");
        store.lead("leaders/" + name, name, term -> {
            leaderTasks.incrementAndGet();
            try {
                new CountDownLatch(1).await();
            } finally {
                leaderTasks.decrementAndGet();
            }
        });
        Thread writer = new Thread(this::keepWriting, "writer");
        writer.setDaemon(true);
        writer.start();
        report("opened");
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            report("done " + obey(line.split(" ", 3)));
        }
        stopping = true;
        writer.interrupt();
        writer.join();
    }

    private String obey(String[] command) throws IOException, InterruptedException {
        try {
            switch (command[0]) {
                case "copy" -> copy(Path.of(command[1]), Path.of(command[2]));
                case "heap" -> fillHeap(Duration.parse(command[1]));
                case "descriptors" -> useAllDescriptors(Duration.parse(command[1]));
                case "list" -> list();
                case "check" -> {
                    return defect();
                }
                default -> throw new IllegalArgumentException(command[0]);
            }
            return "";
        } catch (QuorateException e) {
            return FailureText.of(e);
        }
    }

    private void keepWriting() {
        while (!stopping) {
            try {
                LockSupport.parkNanos(WRITE_PAUSE.toNanos());
                write();
            } catch (InterruptedException | IOException e) {
                return;
            } catch (RuntimeException | OutOfMemoryError e) {
                // The write is not acknowledged. The test notices if none succeeds again.
            }
        }
    }

    private void write() throws InterruptedException, IOException {
        if (hold != null && !hold.isHeld()) {
            Hold lost = hold;
            hold = null;
            lost.close();
        }
        if (hold == null) {
            hold = store.lock("lock");
        }
        String key = "writes/" + name + "/" + ++writes;
        Txn.Result result = store.txn()
                .when(hold.guard())
                .then(Txn.put(key, hold.token() + PADDING), Txn.put("latest/write", key))
                .commit();
        if (result.succeeded()) {
            report("acknowledged " + key + " " + result.revision() + " " + hold.token());
        }
    }

    private void list() throws IOException {
        for (Entry entry : (Iterable<Entry>) store.list("writes/")::iterator) {
            report("stored " + entry.key() + " " + entry.revision() + " "
                    + entry.text().replace(PADDING, ""));
        }
    }

    /** Returns what does not work at present. A watch or view that has reported its end is opened again. */
    private String defect() throws InterruptedException, IOException {
        if (view.ended().toCompletableFuture().isDone()) {
            view = store.view("latest/");
            report("has opened its view again");
        }
        if (watch.ended().toCompletableFuture().isDone()) {
            watch = watch();
            report("has opened its watch again");
        }
        long revision = store.put("latest/check", name);
        if (view.await(revision).get("latest/check").isEmpty()) {
            return "the view lacks a key";
        } else if (!Conditions.holdsWithin(TTL, WRITE_PAUSE, () -> watchedRevision >= revision)) {
            return "the watch is silent";
        } else if (store.get("services/" + name).isEmpty()) {
            return "the registration is missing";
        } else if (store.leader("leaders/" + name).isEmpty() || leaderTasks.get() != 1) {
            return "the election has no leader, or " + leaderTasks + " tasks";
        }
        return "";
    }

    /** Copies a folder file by file, as a backup job does. */
    private static void copy(Path source, Path target) throws IOException {
        try (Stream<Path> entries = Files.list(source)) {
            Files.createDirectories(target);
            for (Path entry : entries.toList()) {
                Path copy = target.resolve(entry.getFileName());
                if (Files.isDirectory(entry)) {
                    copy(entry, copy);
                } else {
                    copyFile(entry, copy);
                }
            }
        } catch (NoSuchFileException e) {
            // the store has removed the folder meanwhile
        }
    }

    private static void copyFile(Path source, Path target) throws IOException {
        try {
            Files.copy(source, target);
        } catch (NoSuchFileException e) {
            // the store has removed the file meanwhile
        }
    }

    /** Also takes what other threads release during that time. */
    private void fillHeap(Duration time) {
        long pauseNanos = time.toNanos() / 2;
        LockSupport.parkNanos(1); // resolving the method takes memory
        for (int round = 0; round < 2; round++) {
            for (int bytes = 1 << 16; bytes > 0; bytes >>= 8) {
                try {
                    while (true) {
                        ballast = new Object[] {ballast, new byte[bytes]};
                    }
                } catch (OutOfMemoryError e) {
                    // smaller arrays may still fit
                }
            }
            LockSupport.parkNanos(pauseNanos);
        }
        ballast = null;
    }

    private static void useAllDescriptors(Duration time) throws IOException {
        List<FileInputStream> open = new ArrayList<>();
        Conditions.Condition leak = () -> {
            try {
                while (true) {
                    open.add(new FileInputStream("/dev/null"));
                }
            } catch (IOException e) {
                return false;
            }
        };
        Conditions.holdsWithin(time, Duration.ofMillis(1), leak);
        for (FileInputStream each : open) {
            each.close();
        }
    }
}
