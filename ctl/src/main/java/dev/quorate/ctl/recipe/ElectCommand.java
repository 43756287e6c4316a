/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.print.Display;
import dev.quorate.ctl.print.KvReports;
import dev.quorate.ctl.session.Session;
import dev.quorate.recipe.Recipes;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** {@code elect}: takes part in an election, or prints its leaders. */
final class ElectCommand {
    private static final long TTL_SECONDS = 60;
    private static final Object SIGNAL = new Object();

    private ElectCommand() {}

    static Command create() {
        return new Command("elect <name> [proposal]", "Campaigns in a leader election, or observes it")
                .description("""
                    Campaigns in a leader election, or observes it.

                    With a proposal, the command waits until it is elected, prints its key and proposal, and remains
                    the leader until SIGINT or SIGTERM.\
                    """)
                .flags(Flag.bool("listen", "print the current leader and every leader change")
                        .letter('l'))
                .runs(ElectCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        if (arguments.count() != 1 && arguments.count() != 2) {
            throw ExitException.badArguments(
                    "elect takes one election name argument and an optional proposal argument");
        }
        Session session = Session.of(arguments, console);
        Client client = session.client();
        boolean listen = arguments.bool("listen");
        if (arguments.count() == 1) {
            if (!listen) {
                throw ExitException.badArguments("no proposal argument but -l not set");
            }
            listen(client, arguments.bytes(0), session.display(), console);
        } else if (listen) {
            throw ExitException.badArguments("proposal given but -l is set");
        } else {
            Candidacy.win(client, console, arguments.bytes(0), arguments.bytes(1), TTL_SECONDS)
                    .hold(session.display(), "elect: session expired");
        }
    }

    /** Prints on the thread of the command, because an observer must not block. */
    private static void listen(Client client, Bytes name, Display display, Console console) {
        BlockingQueue<Object> news = new LinkedBlockingQueue<>(); // leaders, failures and the signal
        Services services = client.services();
        Recipes.Delays delays = millis -> CompletableFuture.runAsync(
                () -> {}, CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, Runnable::run));
        // works on keys, as etcdctl does, so that it can move to another member
        Elections elections = Recipes.of(services.kv(), services.watches(), services.leases(), delays, news::add)
                .elections();
        Elections.Observer observer = new Elections.Observer() {
            @Override
            public void onLeader(LeaderResponse leader) {
                news.add(leader);
            }

            @Override
            public void onEnd(Throwable cause) {
                news.add(cause);
            }
        };
        console.user().onEnd(() -> news.add(SIGNAL));
        elections.observe(name, observer); // ends with the client
        try {
            for (Object next = news.take(); !next.equals(SIGNAL); next = news.take()) {
                if (next instanceof LeaderResponse leader) {
                    display.show(KvReports.of(
                            new RangeResponse(leader.header(), KeyValues.of(List.of(leader.kv())), false, 0)));
                } else {
                    throw new ExitException(ExitException.FAILED, "elect: observer lost");
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ExitException(ExitException.FAILED, "interrupted");
        }
    }
}
