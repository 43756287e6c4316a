/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Progress;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.session.GlobalFlags;
import dev.quorate.ctl.session.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** {@code import}: checks all of standard input, and then stores its keys in transactions. */
@API(status = API.Status.INTERNAL)
public final class ImportCommand {
    private static final int OPERATIONS_MAX = 128;
    private static final int BYTES_MAX = 1 << 20;
    private static final int MEMORY_BYTES_MAX = 16 << 20;
    /** Upper bound of the tags and lengths that a request adds to a key and its value. */
    private static final int OPERATION_BYTES = 20;

    private static final String UNCHANGED = "; nothing was imported";

    private final Console console;
    private final int requestBytesMax;
    private final Consumer<List<PutRequest>> checked;
    private final Set<Bytes> keys = new HashSet<>();
    private Batch batch = new Batch(1);
    private Batch largest = batch;
    private Batch longest = batch;
    private long batchCount;
    private long count;
    private long sent;
    private long stored;

    /** Keys of one transaction, from a line of the input on. */
    private static final class Batch {
        private final long line;
        private final List<PutRequest> puts = new ArrayList<>();
        private long bytes;

        Batch(long line) {
            this.line = line;
        }
    }

    private ImportCommand(Console console, int requestBytesMax, Consumer<List<PutRequest>> checked) {
        this.console = console;
        this.requestBytesMax = requestBytesMax;
        this.checked = checked;
    }

    static Command create() {
        return new Command("import", "Imports keys and values from standard input, in the format of 'export'")
                .description("""
                    Imports keys and values from standard input, in the format of 'export'. JSON input may also be an
                    array, and an object may span several lines. The input must be UTF-8, unless it begins with the
                    byte order mark of UTF-16 or UTF-32. Keys and values are always strings, also without quotes in
                    YAML. If a key occurs twice, the last value wins.

                    The whole input is validated, and compared with the quotas as in 'rollback', before the first key
                    is written. A large input needs space in $TMPDIR. The keys are written in transactions of up to 128
                    keys or 1 MiB. If the command fails midway, run it again.\
                    """)
                .flags(
                        ExportCommand.FORMAT,
                        SpaceCheck.IGNORE,
                        Flag.bool("dry-run", "validate the input without writing any keys"))
                .runs(ImportCommand::run);
    }

    private static void run(Arguments arguments, Console console) throws IOException {
        if (arguments.count() != 0) {
            throw ExitException.badArguments("import command accepts no arguments; to read a file, run import < FILE");
        }
        boolean yaml = ExportCommand.isYaml(arguments);
        boolean dryRun = arguments.bool("dry-run");
        Session session = Session.of(arguments, console);
        Client client = session.timedCalls();
        String variable = console.environment().getOrDefault("TMPDIR", "");
        Path folder = Path.of(variable.isEmpty() ? System.getProperty("java.io.tmpdir") : variable);
        try (Batches batches = new Batches(folder, MEMORY_BYTES_MAX)) {
            ImportCommand command = new ImportCommand(
                    console,
                    session.settings().channels().sendMax(),
                    dryRun ? puts -> {} : puts -> keep(puts, batches, folder));
            command.check(yaml);
            if (!dryRun) {
                SpaceCheck.Shortage shortage = arguments.bool(SpaceCheck.IGNORE.name())
                        ? null
                        : shortage(batches, client, new SpaceCheck(session, client, console));
                if (shortage != null) {
                    throw new ExitException(
                            ExitException.FAILED,
                            GlobalFlags.inCommands(shortage.advice(""), arguments, console)
                                    + ". Then run the import again" + UNCHANGED);
                }
                command.store(batches, client);
            }
            console.out().println((dryRun ? "checked " : "imported ") + command.count + " keys");
        }
    }

    private static void keep(List<PutRequest> puts, Batches batches, Path folder) {
        try {
            batches.add(puts);
        } catch (IOException e) {
            throw new ExitException(
                    ExitException.FAILED,
                    "cannot write a temporary file in " + folder + " (" + FailureText.of(e)
                            + "); set TMPDIR to a directory with room for the input" + UNCHANGED);
        }
    }

    private void check(boolean yaml) {
        Progress progress = new Progress(console, "check");
        Consumer<Entry> consumer = entry -> {
            add(entry);
            progress.update(count, 0);
        };
        try {
            EntryText text = new EntryText(console.in(), requestBytesMax);
            if (yaml) {
                YamlReader.read(text, consumer);
            } else {
                JsonReader.read(text, consumer);
            }
        } catch (InputException e) {
            throw new ExitException(ExitException.INVALID_INPUT, e.getMessage() + UNCHANGED);
        } catch (IOException e) {
            throw new ExitException(ExitException.FAILED, "read /dev/stdin: " + e.getMessage() + UNCHANGED);
        }
        endBatch();
        progress.end();
        if (count == 0) {
            console.err().println("warning: the input has no keys");
        }
    }

    private void add(Entry entry) {
        PutRequest put = entry.toPut();
        long size = (long) OPERATION_BYTES + put.key().length() + put.value().length();
        if (size > requestBytesMax) {
            throw new InputException(
                    entry.line(),
                    "the entry needs " + size + " bytes, and --max-request-bytes allows " + requestBytesMax);
        }
        if (batch.puts.isEmpty()
                || batch.puts.size() == OPERATIONS_MAX
                || batch.bytes + size > Math.min(BYTES_MAX, requestBytesMax)
                || keys.contains(put.key())) { // a transaction may store each key once
            endBatch();
            batch = new Batch(entry.line());
            keys.clear();
        }
        batch.puts.add(put);
        batch.bytes += size;
        keys.add(put.key());
        count++;
    }

    private void endBatch() {
        if (!batch.puts.isEmpty()) {
            checked.accept(batch.puts);
            batchCount++;
            largest = batch.bytes > largest.bytes ? batch : largest;
            longest = batch.puts.size() > longest.puts.size() ? batch : longest;
        }
    }

    /** Reads the keys that count towards a prefix quota, since only the difference to their old values counts. */
    private static SpaceCheck.@Nullable Shortage shortage(Batches batches, Client client, SpaceCheck space)
            throws IOException {
        try {
            batches.forEach(puts -> {
                List<RequestOp> reads = puts.stream()
                        .filter(put -> !space.limitsOf(put.key()).isEmpty())
                        .<RequestOp>map(put -> RangeRequest.of(put.key()))
                        .toList();
                Map<Bytes, Long> old = new HashMap<>();
                if (!reads.isEmpty()) {
                    for (var found : client.txn(new TxnRequest(List.of(), reads, List.of()))
                            .responses()) {
                        ((RangeResponse) found).kvs().forEach(kv -> old.put(kv.key(), SpaceCheck.stored(kv)));
                    }
                }
                for (PutRequest put : puts) {
                    long size = (long) put.key().length() + put.value().length();
                    space.add(put.key(), old.getOrDefault(put.key(), SpaceCheck.MISSING), size);
                }
                space.endTransaction();
            });
        } catch (EtcdException e) {
            throw new ExitException(ExitException.FAILED, ErrorText.of(e) + UNCHANGED);
        }
        return space.shortage(0);
    }

    private void store(Batches batches, Client client) throws IOException {
        if (batchCount > 1) {
            checkLimits(largest, client);
            checkLimits(longest, client);
        }
        Progress progress = new Progress(console, "import");
        try {
            batches.forEach(puts -> {
                sent += puts.size();
                client.txn(new TxnRequest(List.of(), List.copyOf(puts), List.of()));
                stored += puts.size();
                progress.update(stored, count);
            });
        } catch (EtcdException e) {
            throw new ExitException(
                    ExitException.FAILED,
                    ErrorText.of(e) + "; the server has confirmed the first " + stored + " of " + count
                            + " keys"
                            + (isRejection(e) && e.code() != StatusCode.RESOURCE_EXHAUSTED
                                    ? ""
                                    : " and may have stored " + (sent - stored) + " more")
                            + ", and the same import can be run again" + remedy(e));
        }
        progress.end();
    }

    private static String remedy(EtcdException e) {
        return e.is(EtcdError.NO_SPACE) ? ". Run \"quoratectl doctor\" for the steps that make room" : "";
    }

    /** Returns whether the size of a request can be the cause of a failure. */
    public static boolean isLimit(EtcdException e) {
        boolean executed =
                Objects.equals(e.getMessage(), ResponseMemory.droppedFailure().getMessage());
        return !executed && (e.code() == StatusCode.INVALID_ARGUMENT || e.code() == StatusCode.RESOURCE_EXHAUSTED);
    }

    /** Returns whether a failed request is over. After another failure, such as a timeout, it may still be applied. */
    public static boolean isRejection(EtcdException e) {
        return isLimit(e) || e.code() == StatusCode.FAILED_PRECONDITION || e.code() == StatusCode.PERMISSION_DENIED;
    }

    /** The server does not publish its limits, but it also applies them to a branch that it does not execute. */
    private static void checkLimits(Batch batch, Client client) {
        try {
            client.txn(new TxnRequest(List.of(), List.of(), List.copyOf(batch.puts)));
        } catch (EtcdException e) {
            String where = isLimit(e)
                    ? " (" + batch.puts.size() + " keys with " + batch.bytes + " bytes from line " + batch.line + ")"
                    : "";
            throw new ExitException(ExitException.FAILED, ErrorText.of(e) + where + UNCHANGED + remedy(e));
        }
    }
}
