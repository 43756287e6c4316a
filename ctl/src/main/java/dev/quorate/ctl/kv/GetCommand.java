/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.kv;

import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.print.Display.Format;
import dev.quorate.ctl.print.KvReports;
import dev.quorate.ctl.session.Consistency;
import dev.quorate.ctl.session.Session;
import java.util.Locale;

/** {@code get}: reads keys. */
final class GetCommand {
    private GetCommand() {}

    static Command create() {
        return new Command("get [options] <key> [range_end]", "Reads a key or a range of keys")
                .flags(
                        Consistency.FLAG,
                        Flag.string("order", "", "ASCEND or DESCEND (default ASCEND)")
                                .proposing("ASCEND", "DESCEND"),
                        Flag.string("sort-by", "", "property to sort by: CREATE, KEY, MODIFY, VALUE or VERSION")
                                .proposing("CREATE", "KEY", "MODIFY", "VALUE", "VERSION"),
                        Flag.number("limit", 0, "maximum number of keys"),
                        Flag.bool("prefix", "read all keys with this prefix"),
                        Flag.bool("from-key", "read all keys greater than or equal to this one, in byte order"),
                        Flag.number("rev", 0, "revision to read at"),
                        Flag.bool("keys-only", "omit the values"),
                        Flag.bool("count-only", "return only the number of keys (with --write-out=fields)"),
                        Flag.bool("print-value-only", "omit the keys in the simple format"),
                        Flag.number("min-create-rev", 0, "minimum create revision"),
                        Flag.number("max-create-rev", 0, "maximum create revision"),
                        Flag.number("min-mod-rev", 0, "minimum mod revision"),
                        Flag.number("max-mod-rev", 0, "maximum mod revision"),
                        Flag.bool("stream", "receive the keys as a stream (RangeStream)"))
                .runs(GetCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        RangeRequest request = request(arguments);
        KvCommands.rejectSurplus(arguments.program(), "get", arguments);
        Session session = Session.of(arguments, console);
        Client client = session.timedClient();
        RangeResponse response = arguments.bool("stream") ? joinChunks(client, request) : client.range(request);
        if (arguments.bool("count-only") && session.display().format() != Format.FIELDS) {
            throw ExitException.badArguments("--count-only is only for `--write-out=fields`");
        }
        boolean valuesOnly = arguments.bool("print-value-only");
        if (valuesOnly && session.display().format() != Format.SIMPLE) {
            throw ExitException.badArguments("print-value-only is only for `--write-out=simple`");
        }
        session.display().show(KvReports.of(response), valuesOnly);
    }

    private static RangeResponse joinChunks(Client client, RangeRequest request) {
        RangeStream stream = client.kv(kv -> kv.rangeStream(request));
        RangeResponse last = new RangeResponse(new ResponseHeader(0, 0, 0, 0), KeyValues.EMPTY, false, 0);
        KeyValues.Builder kvs = new KeyValues.Builder();
        for (RangeResponse chunk = client.read(stream::next); chunk != null; chunk = client.read(stream::next)) {
            for (int i = 0; i < chunk.kvs().size(); i++) {
                kvs.add(chunk.kvs().encoded(i));
            }
            last = chunk;
        }
        return new RangeResponse(last.header(), kvs.build(), last.more(), last.count());
    }

    static RangeRequest request(Arguments arguments) {
        if (arguments.count() == 0) {
            throw ExitException.badArguments(
                    "get command needs one argument as key and an optional argument as range_end");
        }
        Ranges.checkFlags(arguments);
        if (arguments.bool("keys-only") && arguments.bool("count-only")) {
            throw ExitException.badArguments(
                    "`--keys-only` and `--count-only` cannot be set at the same time, choose one");
        }
        boolean serializable = Consistency.isSerializable(arguments);
        KeyRange range = Ranges.of(arguments);
        RangeRequest.Builder builder = RangeRequest.builder(range)
                .serializable(serializable)
                .limit(arguments.number("limit"))
                .revision(Math.max(0, arguments.number("rev")))
                .keysOnly(arguments.bool("keys-only"))
                .countOnly(arguments.bool("count-only"));
        sort(arguments, builder);
        long[] created = bounds(arguments, "create-rev", "CreateRev");
        long[] modified = bounds(arguments, "mod-rev", "ModRev");
        return builder.createRevisions(created[0], created[1])
                .modRevisions(modified[0], modified[1])
                .build();
    }

    private static void sort(Arguments arguments, RangeRequest.Builder builder) {
        SortOrder order = switch (arguments.text("order").toUpperCase(Locale.ROOT)) {
            case "ASCEND" -> SortOrder.ASCEND;
            case "DESCEND" -> SortOrder.DESCEND;
            case "" -> SortOrder.NONE;
            default -> throw new ExitException(ExitException.BAD_FEATURE, "bad sort order " + arguments.text("order"));
        };
        SortTarget target = switch (arguments.text("sort-by").toUpperCase(Locale.ROOT)) {
            case "CREATE" -> SortTarget.CREATE;
            case "KEY", "" -> SortTarget.KEY;
            case "MODIFY" -> SortTarget.MOD;
            case "VALUE" -> SortTarget.VALUE;
            case "VERSION" -> SortTarget.VERSION;
            default ->
                throw new ExitException(ExitException.BAD_FEATURE, "bad sort target " + arguments.text("sort-by"));
        };
        // The keys are sorted already, so the request needs no sort order.
        builder.sort(target, target == SortTarget.KEY && order == SortOrder.ASCEND ? SortOrder.NONE : order);
    }

    private static long[] bounds(Arguments arguments, String flag, String name) {
        long min = Math.max(0, arguments.number("min-" + flag));
        long max = Math.max(0, arguments.number("max-" + flag));
        if (max > 0 && min > max) {
            throw new ExitException(
                    ExitException.BAD_FEATURE, "getMin" + name + "(=" + min + ") > getMax" + name + "(=" + max + ")");
        }
        return new long[] {min, max};
    }
}
