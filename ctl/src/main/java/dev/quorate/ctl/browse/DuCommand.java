/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.text.KeyText;
import dev.quorate.ctl.browse.Quotas.Quota;
import dev.quorate.ctl.browse.Usage.Sum;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.client.PagedRange;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Progress;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.print.Display.Format;
import dev.quorate.ctl.print.Json;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Numbers;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** {@code du}: prints the prefixes whose keys and values take the most bytes. */
final class DuCommand {
    private static final String LINE = "%8s %10s  %s";

    private DuCommand() {}

    static Command create() {
        return new Command("du [prefix]", "Prints key count and size per prefix, largest first")
                .description("""
                    Prints key count and size per prefix, largest first. It reads every key and value under the prefix.
                    Keys are grouped at slashes. A key with fewer slashes than --depth gets its own line.

                    Sizes count keys and values at one revision. The database is larger, because it also holds old
                    revisions, deleted keys and free space. A last line, on standard error, shows how much, but it
                    underestimates the old revisions if the storage engine compresses values. The lines before it show
                    each prefix quota with its usage.\
                    """)
                .flags(
                        Flag.number(
                                "depth", 1, "number of path levels below the given prefix; 0 lists individual keys"),
                        Flag.number(
                                "limit",
                                20,
                                "maximum number of lines, followed by one line for the rest; 0 for no limit"))
                .runs(DuCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        long depth = arguments.number("depth");
        long limit = arguments.number("limit");
        if (arguments.count() > 1) {
            throw ExitException.badArguments("du command needs at most one prefix");
        } else if (depth < 0 || limit < 0) {
            throw ExitException.badArguments("`--depth` and `--limit` must not be negative");
        }
        Session session = Session.of(arguments, console);
        Format format = session.display().format();
        if (format == Format.FIELDS || format == Format.PROTOBUF) {
            throw new ExitException(ExitException.BAD_FEATURE, "unsupported output format: use simple or json");
        }
        Bytes prefix = arguments.count() == 0 ? Bytes.EMPTY : arguments.bytes(0);
        Usage usage = new Usage(prefix, depth, limit == 0 ? Long.MAX_VALUE : limit);
        Client client = session.timedCalls();
        PagedRange pages = new PagedRange(client, KeyRange.prefix(prefix), false);
        pages.forEach(new Progress(console, "du"), usage::add);
        StatusResponse status = null;
        String database;
        try {
            status = client.maintenance(Maintenance::status);
            database = describe(status, usage.total());
        } catch (EtcdException e) {
            database = "the size of the database is unknown: " + ErrorText.of(e);
        }
        List<Quota> quotas = new Quotas(session, client, console)
                .usage(prefix.isEmpty() ? List.of() : List.of(prefix)).stream()
                        .filter(quota -> quota.prefix().startsWith(prefix) || prefix.startsWith(quota.prefix()))
                        .toList();
        if (format == Format.JSON) {
            writeJson(new Json(console.out()), usage, pages.revision(), status, quotas);
        } else {
            writeLines(console.out(), usage, pages.revision());
            console.out().flush();
            quotas.forEach(quota -> console.err().println(quota.describe()));
            console.err().println(database); // scripts take the last line of standard output for the total
        }
    }

    private static String describe(StatusResponse status, Sum total) {
        return "database: " + Numbers.size(status.dbSizeBytes()) + ", of which "
                + Numbers.size(Math.max(0, status.dbSizeInUseBytes() - total.bytes()))
                + (total.prefix().isEmpty() ? " is " : " is other keys, ") + "history and overhead, and "
                + Numbers.size(Math.max(0, status.dbSizeBytes() - status.dbSizeInUseBytes())) + " is free space";
    }

    private static void writeLines(Output out, Usage usage, long revision) {
        out.println(String.format(Locale.ROOT, LINE, "SIZE", "KEYS", "PREFIX"));
        usage.finish().forEach(sum -> writeLine(out, sum, KeyText.of(sum.prefix())));
        if (usage.rest().keys() > 0) {
            writeLine(out, usage.rest(), "(the rest; --limit shows more)");
        }
        writeLine(out, usage.total(), "(total at revision " + revision + ")");
    }

    private static void writeLine(Output out, Sum sum, String name) {
        out.println(String.format(Locale.ROOT, LINE, Numbers.size(sum.bytes()), sum.keys(), name));
    }

    private static void writeJson(
            Json json, Usage usage, long revision, @Nullable StatusResponse status, List<Quota> quotas) {
        List<Sum> largest = usage.finish();
        json.open("{").number("revision", revision).name("prefixes").open("[");
        largest.forEach(sum -> writeCounts(json.open("{").textOrBase64("prefix", sum.prefix()), sum));
        json.close("]");
        writeCounts(json.name("rest").open("{"), usage.rest());
        writeCounts(json.name("total").open("{"), usage.total());
        if (status != null) {
            json.number("db_size", status.dbSizeBytes()).number("db_size_in_use", status.dbSizeInUseBytes());
        }
        if (!quotas.isEmpty()) {
            json.name("quotas").open("[");
            for (Quota quota : quotas) {
                json.open("{").textOrBase64("prefix", quota.prefix()).text("action", quota.action());
                json.name("max_keys").literal(Long.toString(quota.keysMax()));
                json.name("max_bytes").literal(Long.toString(quota.bytesMax()));
                writeCounts(json, new Sum(quota.prefix(), quota.keys(), quota.bytes()));
            }
            json.close("]");
        }
        json.close("}").endLine();
    }

    private static void writeCounts(Json json, Sum sum) {
        json.name("keys").literal(Long.toString(sum.keys()));
        json.name("bytes").literal(Long.toString(sum.bytes())).close("}");
    }
}
