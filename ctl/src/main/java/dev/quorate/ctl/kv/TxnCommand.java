/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.kv;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.ReadLimit;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.line.UsageException;
import dev.quorate.ctl.print.KvReports;
import dev.quorate.ctl.session.GlobalFlags;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Words;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** {@code txn}: reads a transaction from standard input. */
final class TxnCommand {
    private final String program;
    private final Console console;
    private final ReadLimit limit;
    private long readBytes;

    private TxnCommand(String program, Console console, ReadLimit limit) {
        this.program = program;
        this.console = console;
        this.limit = limit;
    }

    static Command create() {
        return new Command("txn [options]", "Executes the requests on standard input as one transaction")
                .description("""
                    Executes the requests on standard input as one transaction.

                    The input has three parts: conditions, the requests to execute if all conditions hold, and the
                    requests to execute otherwise. An empty line ends each part:

                      mod("key1") > "0"

                      put key1 "new value"

                      put key1 "first value"
                      get key2 --prefix

                    Conditions compare value, version, create, mod or lease of a key with =, !=, < or >. Write a
                    lease ID as 'lease grant' prints it, or in decimal.\
                    """)
                .flags(Flag.bool("interactive", "prompt for each part of the transaction")
                        .letter('i'))
                .runs(TxnCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        if (arguments.count() != 0) {
            throw ExitException.badArguments("txn command does not accept argument");
        }
        Session session = Session.of(arguments, console);
        Client client = session.timedCalls(); // the time for the input does not count
        boolean prompts = arguments.bool("interactive");
        TxnCommand input = new TxnCommand(arguments.program(), console, GlobalFlags.inputLimit(arguments, console));
        List<Compare> compares = new ArrayList<>();
        for (String line : input.part(prompts ? "compares:" : "")) {
            compares.add(compare(line, client));
        }
        List<RequestOp> success = input.requests(prompts ? "success requests (get, put, del):" : "");
        List<RequestOp> failure = input.requests(prompts ? "failure requests (get, put, del):" : "");

        session.display().show(KvReports.of(client.txn(new TxnRequest(compares, success, failure))));
    }

    /** Reads lines up to an empty one. */
    private Iterable<String> part(String prompt) {
        if (!prompt.isEmpty()) {
            console.out().println(prompt).flush();
        }
        StringBuilder lines = new StringBuilder(); // a list of short lines would take many times their size
        while (true) {
            String line = console.readEndedLine(limit, readBytes);
            if (line == null) {
                throw invalid("EOF");
            }
            readBytes += line.length() + 1;
            String stripped = line.strip();
            if (stripped.isEmpty()) {
                return () -> Pattern.compile(".+", Pattern.UNIX_LINES)
                        .matcher(lines)
                        .results()
                        .map(MatchResult::group)
                        .iterator();
            }
            lines.append(stripped).append('\n');
        }
    }

    private static Compare compare(String line, Client client) {
        try {
            return Comparisons.parse(
                    line,
                    id -> client.leases(leases -> leases.timeToLive(id, false)).grantedTtlSeconds() > 0);
        } catch (IllegalArgumentException e) {
            throw invalid(FailureText.of(e));
        }
    }

    private List<RequestOp> requests(String prompt) {
        List<RequestOp> requests = new ArrayList<>();
        for (String line : part(prompt)) {
            requests.add(request(line));
        }
        return requests;
    }

    private RequestOp request(String line) {
        List<String> words;
        try {
            words = Words.split(line);
        } catch (IllegalArgumentException e) {
            throw invalid(FailureText.of(e));
        }
        if (words.size() < 2) {
            throw invalid("invalid txn compare request: " + ByteText.decode(line));
        }
        List<String> rest = words.subList(1, words.size());
        try {
            return switch (words.get(0)) {
                case "get" -> GetCommand.request(parse(GetCommand.create(), rest));
                case "put" -> PutCommand.request(parse(PutCommand.create(), rest), console, limit);
                case "del" ->
                    DeleteCommand.request(program, DeleteCommand.create().parse(rest), console);
                default -> throw new UsageException("unknown request");
            };
        } catch (UsageException e) {
            console.err().println(FailureText.of(e));
            throw invalid("invalid txn request: " + ByteText.decode(line));
        }
    }

    private Arguments parse(Command command, List<String> words) {
        Arguments arguments = command.parse(words);
        KvCommands.rejectSurplus(program, command.name(), arguments);
        return arguments;
    }

    private static ExitException invalid(String problem) {
        return new ExitException(ExitException.INVALID_INPUT, problem);
    }
}
