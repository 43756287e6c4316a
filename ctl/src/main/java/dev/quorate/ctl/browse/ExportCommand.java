/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Progress;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.print.Json;
import dev.quorate.ctl.session.Session;
import java.util.function.Consumer;

/** {@code export}: writes keys to standard output, as lines of JSON or as YAML. */
final class ExportCommand {
    static final Flag FORMAT =
            Flag.string("format", "json", "json (one object per line) or yaml").proposing("json", "yaml");

    private final Output out;
    private final Json json;
    private long written;
    private long leased;

    private ExportCommand(Output out) {
        this.out = out;
        this.json = new Json(out);
    }

    static Command create() {
        return new Command("export [prefix]", "Writes keys and values to standard output, as JSON or YAML")
                .description("""
                    Writes keys and values to standard output, in a format that 'import' reads. With --format=json,
                    each line is an object:

                        {"key":"greeting","value":"hello"}

                    Binary data is Base64-encoded, as "key_base64" and "value_base64". With --format=yaml, the output
                    is a list, and binary data is tagged !!binary. Use --array for files that you keep, because
                    'import' cannot otherwise detect a file that was cut off at the end of a line.

                    Keys that have a lease, such as locks, are counted and left out, because they would never expire after
                    an import.

                    All keys are read at one revision. If it is compacted meanwhile, the export fails, and 'import'
                    rejects its output. With --snapshot, the keys come from a file, without a server.\
                    """)
                .flags(
                        FORMAT,
                        KeySource.REVISION,
                        KeySource.SNAPSHOT,
                        Flag.bool("array", "write one JSON array, so that 'import' can detect a truncated file"),
                        Flag.bool("skip-leased", "leave out keys that have a lease; =false includes them")
                                .byDefault())
                .runs(ExportCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        if (arguments.count() > 1) {
            throw ExitException.badArguments("export command needs at most one prefix");
        }
        boolean yaml = isYaml(arguments);
        boolean array = arguments.bool("array");
        if (yaml && array) {
            throw ExitException.badArguments("`--array` needs `--format=json`");
        }
        ExportCommand export = new ExportCommand(console.out());
        boolean complete = false;
        try {
            if (yaml) {
                try (YamlWriter writer = new YamlWriter(console.out())) {
                    export.read(arguments, console, writer::write);
                }
            } else if (array) {
                export.writeArray(arguments, console);
            } else {
                export.read(arguments, console, each -> export.object(each).endLine());
            }
            complete = true;
        } finally {
            if (!complete) { // A pipeline or a file loses the exit code. No parser accepts this line.
                String separator = array && export.written > 0 ? "," : "";
                console.out()
                        .println((yaml ? "--- " : separator) + "{\"" + Entry.FAILURE
                                + "\": \"the export is incomplete\"");
            }
        }
        if (export.leased > 0) {
            console.out().flush();
            console.err()
                    .println(
                            arguments.bool("skip-leased")
                                    ? "omitted " + export.leased
                                            + " keys that have a lease; --skip-leased=false includes them"
                                    : "warning: " + export.leased + " exported keys have a lease, and will never expire"
                                            + " after an import");
        }
    }

    private void read(Arguments arguments, Console console, Consumer<KeyValue> writer) {
        KeyRange range = KeyRange.prefix(arguments.count() == 0 ? Bytes.EMPTY : arguments.bytes(0));
        boolean skipLeased = arguments.bool("skip-leased");
        KeySource keys = KeySource.open(
                arguments, console, () -> Session.of(arguments, console).timedCalls(), range);
        if (keys.head() == null) {
            console.err().println("warning: " + keys.whyEmpty());
        }
        Progress progress = new Progress(console, "export");
        for (long done = 1; keys.head() != null; progress.update(done++, keys.total)) {
            KeyValue each = keys.take(keys.head().key());
            leased += each.lease() == 0 ? 0 : 1;
            if (each.lease() == 0 || !skipLeased) {
                writer.accept(each);
                written++;
            }
        }
        progress.end();
    }

    private void writeArray(Arguments arguments, Console console) {
        out.println("[");
        read(arguments, console, each -> {
            out.print(written == 0 ? " " : ",");
            object(each).endLine();
        });
        out.println("]");
    }

    private Json object(KeyValue row) {
        return json.open("{")
                .textOrBase64("key", row.key())
                .textOrBase64("value", row.value())
                .close("}");
    }

    /** Returns whether the flag {@link #FORMAT} selects YAML. */
    static boolean isYaml(Arguments arguments) {
        return switch (arguments.text(FORMAT.name())) {
            case "json" -> false;
            case "yaml" -> true;
            default -> throw new ExitException(ExitException.BAD_FEATURE, "unsupported format: use json or yaml");
        };
    }
}
