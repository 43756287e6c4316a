/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.logging.Logs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * The files by which {@code quoratectl recover} talks to an instance. Write access to them authorizes a recovery. A
 * request is an empty file, so that its owner does not matter. Thread-safe.
 *
 * <pre>
 * DATA/member/recover.check    asks what a recovery would do
 * DATA/member/recover.yes      asks for a recovery
 * DATA/member/recover.boot-ID  names the boot of the machine in which the request was made
 * DATA/member/recover.result   the state, and then the lines of the response so far
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public final class RecoverFiles implements RecoverRequests {
    /** A request is void after this time, so that a forgotten one does not act in a later outage. */
    public static final int EXPIRY_MINUTES = 60;

    private static final String BOOT = "recover.boot-";
    private static final String RENEW =
            "; if the cluster still needs it, run \"quoratectl recover --yes\" again while this instance runs";

    private final Path member;
    private final Path bootId;
    private final Path result;
    private final LongSupplier wallMillis;
    private final List<String> lines = new ArrayList<>();

    /** The lines that an instance has written, and whether more will follow. */
    public record Response(State state, List<String> lines) {}

    public RecoverFiles(Path data, LongSupplier wallMillis) {
        this(data, wallMillis, Path.of("/proc/sys/kernel/random/boot_id"));
    }

    RecoverFiles(Path data, LongSupplier wallMillis, Path bootId) {
        this.bootId = bootId;
        this.wallMillis = wallMillis;
        member = data.resolve("member");
        result = member.resolve("recover.result");
    }

    /**
     * Replaces the files in a directory that will become {@code member} by the present ones. A request keeps its age.
     */
    public static void copy(Path member, Path next) throws IOException {
        deleteBoots(next);
        for (String boot : bootsIn(member)) {
            DurableFiles.write(next.resolve(boot), new byte[0]);
        }
        for (String name : List.of("recover.check", "recover.yes", "recover.result")) {
            Files.deleteIfExists(next.resolve(name));
            if (Files.exists(member.resolve(name))) {
                DurableFiles.write(next.resolve(name), Files.readAllBytes(member.resolve(name)));
                Files.setLastModifiedTime(next.resolve(name), Files.getLastModifiedTime(member.resolve(name)));
            }
        }
    }

    private static List<String> bootsIn(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.matches(BOOT + "[0-9a-f-]+"))
                    .toList();
        } catch (NoSuchFileException e) {
            return List.of();
        }
    }

    private static void deleteBoots(Path folder) throws IOException {
        for (String boot : bootsIn(folder)) {
            Files.deleteIfExists(folder.resolve(boot));
        }
    }

    /** Returns the name of the file for this boot; empty if the system has no ID for it. */
    private Optional<String> currentBoot() throws IOException {
        return Files.isReadable(bootId)
                ? Optional.of(BOOT + Files.readString(bootId).strip())
                : Optional.empty();
    }

    public Path fileOf(Request request) {
        return member.resolve(request == Request.CHECK ? "recover.check" : "recover.yes");
    }

    /** Makes a request, and forgets the last response. */
    public void submit(Request request) throws IOException {
        Files.deleteIfExists(result);
        if (request == Request.RECOVER) {
            Files.deleteIfExists(fileOf(request)); // so that an earlier request never lacks its own boot
            deleteBoots(member);
            Optional<String> boot = currentBoot();
            if (boot.isPresent()) {
                DurableFiles.write(member.resolve(boot.get()), new byte[0]);
            }
        }
        DurableFiles.write(fileOf(request), new byte[0]);
    }

    /** Refuses a request for a recovery from another boot, whose age no clock can prove. Called at the startup. */
    public void refuseIfOfAnotherBoot() {
        try {
            List<String> boots = bootsIn(member);
            if (!Files.exists(fileOf(Request.RECOVER))) {
                deleteBoots(member); // of a request that was withdrawn
            } else if (!boots.isEmpty() && !currentBoot().map(boots::contains).orElse(true)) {
                respond(
                        Request.RECOVER,
                        State.REFUSED,
                        "the request was made before a reboot, or on another node" + RENEW);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot check the request " + fileOf(Request.RECOVER), e);
        }
    }

    /** Returns the response to the last request; empty if the instance has not seen that yet. */
    public Optional<Response> response() throws IOException {
        try {
            List<String> all = Files.readAllLines(result);
            return Optional.of(new Response(State.valueOf(all.get(0)), all.subList(1, all.size())));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /** Deletes a response that was read to its end. */
    public void deleteResponse() throws IOException {
        Files.deleteIfExists(result);
    }

    @Override
    public Optional<Request> pending() {
        for (Request request : List.of(Request.RECOVER, Request.CHECK)) {
            if (Files.exists(fileOf(request))) {
                if (!hasExpired(fileOf(request))) {
                    return Optional.of(request);
                }
                respond(
                        request,
                        State.REFUSED,
                        "the request's date is more than " + EXPIRY_MINUTES + " minutes from this clock"
                                + (request == Request.RECOVER ? RENEW : ""));
            }
        }
        return Optional.empty();
    }

    @Override
    public boolean isWorking() {
        try {
            return response().filter(last -> last.state() == State.WORKING).isPresent();
        } catch (IOException | RuntimeException e) {
            return false; // no command can read that response either
        }
    }

    private boolean hasExpired(Path file) {
        try {
            long age = wallMillis.getAsLong() - Files.getLastModifiedTime(file).toMillis();
            return Math.abs(age) > TimeUnit.MINUTES.toMillis(EXPIRY_MINUTES);
        } catch (IOException e) {
            return false; // withdrawn just now, which the next look shows
        }
    }

    @Override
    public synchronized void respond(Request request, State state, String text) {
        try {
            if (state != State.ACCEPTED && Files.deleteIfExists(fileOf(request))) {
                DurableFiles.syncDirectory(member);
                if (request == Request.RECOVER) {
                    deleteBoots(member);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + fileOf(request), e);
        }
        if (request == Request.RECOVER) {
            Logs.of(RecoverFiles.class)
                    .atWarn()
                    .addKeyValue("state", state)
                    .addKeyValue("text", text)
                    .log("quoratectl recover");
        }
        lines.add(text);
        try {
            DurableFiles.write(
                    result, (state + "\n" + String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) { // the instance goes on without its reader
            Logs.of(RecoverFiles.class)
                    .atWarn()
                    .addKeyValue("error", FailureText.of(e))
                    .log("failed to respond to quoratectl recover");
        }
        if (state.isFinal()) {
            lines.clear();
        }
    }
}
