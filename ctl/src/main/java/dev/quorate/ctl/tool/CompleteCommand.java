/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.tool;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Completion;
import dev.quorate.ctl.session.Session;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/** {@code __complete}: called by completion scripts with the words of an incomplete command line. */
@API(status = API.Status.INTERNAL)
public final class CompleteCommand {
    private static final Set<String> WITH_KEYS =
            Set.of("get", "put", "del", "watch", "tree", "du", "history", "export", "rollback");
    private static final int KEYS_MAX = 100;
    private static final long KEYS_NANOS_MAX = 1_000_000_000;

    private final Supplier<Command> root;

    private CompleteCommand(Supplier<Command> root) {
        this.root = root;
    }

    /**
     * Creates the command.
     *
     * @param root creates the commands of the program
     * @return the command; help does not list it
     */
    public static Command create(Supplier<Command> root) {
        return new Command("__complete", "Completes a command line").hide().runs(new CompleteCommand(root)::run);
    }

    private void run(Arguments arguments, Console console) {
        List<String> line = new ArrayList<>();
        for (int i = 0; i < arguments.count(); i++) {
            line.add(ByteText.raw(arguments.bytes(i)));
        }
        proposals(root.get(), line, Map.of(), console).forEach(console.out()::println);
    }

    /**
     * Returns proposals for the last word of a command line, including keys of the cluster.
     *
     * @param root the program
     * @param line raw words
     * @param defaults raw values of flags that the line does not set, by name
     * @param console streams and environment
     * @return lines with a word, a tab and a description
     */
    public static List<String> proposals(
            Command root, List<String> line, Map<String, String> defaults, Console console) {
        Completion completion = Completion.of(root, line);
        List<String> proposals = new ArrayList<>();
        completion.candidates().forEach((word, description) -> proposals.add(word + "\t" + description));
        boolean firstArgument = completion.known().count() == 0 && !completion.atValue();
        if (proposals.isEmpty()
                && firstArgument
                && WITH_KEYS.contains(completion.command().name())) {
            Bytes prefix = line.isEmpty() ? Bytes.EMPTY : ByteText.bytes(line.getLast());
            proposals.addAll(keys(completion.known().withDefaults(defaults), prefix, console));
        }
        return proposals;
    }

    private static List<String> keys(Arguments arguments, Bytes prefix, Console console) {
        List<String> keys = new ArrayList<>();
        try {
            Client client =
                    Session.of(arguments, console).client().within(Deadline.after(console.timer(), KEYS_NANOS_MAX));
            RangeRequest request = RangeRequest.builder(KeyRange.prefix(prefix))
                    .keysOnly(true)
                    .serializable(true)
                    .limit(KEYS_MAX)
                    .build();
            for (KeyValue kv : client.range(request).kvs()) {
                keys.add(kv.key().toUtf8() + "\tkey");
            }
        } catch (EtcdException | ExitException e) {
            return keys; // without a server, there are no keys to propose
        }
        return keys;
    }
}
