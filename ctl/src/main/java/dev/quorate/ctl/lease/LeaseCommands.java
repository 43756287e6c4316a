/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.lease;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.LeaseLeasesResponse;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.print.Display.Format;
import dev.quorate.ctl.print.LeaseReports;
import dev.quorate.ctl.session.Ids;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Numbers;
import dev.quorate.recipe.LeaseKeeper;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.apiguardian.api.API;

/** The commands for leases. */
@API(status = API.Status.INTERNAL)
public final class LeaseCommands {
    private static final int UNPRINTED_MAX = 16;

    private LeaseCommands() {}

    /** Creates the command with its subcommands. */
    public static Command create() {
        return new Command("lease <subcommand>", "Grants, renews, lists and revokes leases")
                .add(
                        new Command("grant <ttl>", "Creates a lease with a TTL in seconds").runs(LeaseCommands::grant),
                        new Command("revoke <lease id>", "Revokes a lease and deletes its keys")
                                .runs(LeaseCommands::revoke),
                        new Command("timetolive <lease id>", "Prints the remaining TTL of a lease")
                                .flags(Flag.bool("keys", "also print the keys attached to the lease"))
                                .runs(LeaseCommands::timeToLive),
                        new Command("list", "Lists all leases").runs(LeaseCommands::list),
                        PruneCommand.create(),
                        new Command("keep-alive <lease id>", "Renews a lease until it is revoked")
                                .flags(Flag.bool("once", "renew the lease once"))
                                .runs(LeaseCommands::keepAlive));
    }

    private static long id(Arguments arguments, String problem) {
        if (arguments.count() != 1) {
            throw ExitException.badArguments(problem);
        }
        return Ids.lease(arguments.text(0), "bad lease ID arg");
    }

    private static void grant(Arguments arguments, Console console) {
        if (arguments.count() != 1) {
            throw ExitException.badArguments("lease grant command needs TTL argument");
        }
        long ttl;
        try {
            ttl = Numbers.signed(arguments.text(0), 10);
        } catch (IllegalArgumentException e) {
            throw ExitException.badArguments("bad TTL (" + e.getMessage() + ")");
        }
        Session session = Session.of(arguments, console);
        Client client = session.timedClient();
        try {
            LeaseGrantResponse response = client.leases(leases -> leases.grant(new LeaseGrantRequest(ttl, 0)));
            session.display().show(LeaseReports.of(response));
        } catch (EtcdException e) {
            throw new ExitException(ExitException.FAILED, "failed to grant lease (" + ErrorText.of(e) + ")");
        }
    }

    private static void revoke(Arguments arguments, Console console) {
        long id = id(arguments, "lease revoke command needs 1 argument");
        Session session = Session.of(arguments, console);
        Client client = session.timedClient();
        try {
            LeaseRevokeResponse response = client.leases(leases -> leases.revoke(id));
            session.display().show(LeaseReports.of(id, response));
        } catch (EtcdException e) {
            throw new ExitException(ExitException.FAILED, "failed to revoke lease (" + ErrorText.of(e) + ")");
        }
    }

    private static void timeToLive(Arguments arguments, Console console) {
        long id = id(arguments, "lease timetolive command needs lease ID as argument");
        Session session = Session.of(arguments, console);
        Client client = session.timedClient();
        boolean keys = arguments.bool("keys");
        try {
            LeaseTimeToLiveResponse response = client.leases(leases -> leases.timeToLive(id, keys));
            session.display().show(LeaseReports.of(response, keys));
        } catch (EtcdException e) {
            throw failed(e);
        }
    }

    private static void list(Arguments arguments, Console console) {
        Session session = Session.of(arguments, console);
        Client client = session.timedClient();
        try {
            LeaseLeasesResponse response = client.leases(Leases::leases);
            session.display().show(LeaseReports.of(response));
        } catch (EtcdException e) {
            throw failed(e);
        }
    }

    private static void keepAlive(Arguments arguments, Console console) {
        long id = id(arguments, "lease keep-alive command needs lease ID as argument");
        Session session = Session.of(arguments, console);
        try {
            if (arguments.bool("once")) {
                LeaseKeepAliveResponse response = session.timedClient().leases(leases -> leases.keepAlive(id));
                if (response.ttlSeconds() <= 0) {
                    throw EtcdError.LEASE_NOT_FOUND.exception();
                }
                session.display().show(LeaseReports.of(response));
                return;
            }
            printRenewals(session, id);
        } catch (EtcdException e) {
            throw failed(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ExitException(ExitException.FAILED, "interrupted");
        }
        if (session.display().format() == Format.SIMPLE) {
            console.out().println("lease " + Numbers.hex16(id) + " expired or revoked.");
        }
    }

    /** Returns when the lease is lost. The renewals go on while the output blocks; some are not printed then. */
    private static void printRenewals(Session session, long id) throws InterruptedException {
        Client client = session.client();
        BlockingQueue<Optional<LeaseKeepAliveResponse>> renewals = new LinkedBlockingQueue<>();
        Consumer<LeaseKeepAliveResponse> report = response -> {
            if (renewals.size() < UNPRINTED_MAX) {
                renewals.add(Optional.of(response));
            }
        };
        try (LeaseKeeper keeper = client.leases(leases -> LeaseKeeper.keep(leases, id, client.scheduler(), report))) {
            keeper.lost().thenRun(() -> renewals.add(Optional.empty()));
            for (var next = renewals.take(); next.isPresent(); next = renewals.take()) {
                session.display().show(LeaseReports.of(next.get()));
            }
        } catch (EtcdException e) {
            if (!e.is(EtcdError.LEASE_NOT_FOUND)) {
                throw e;
            }
        }
    }

    private static ExitException failed(EtcdException e) {
        return new ExitException(ExitException.BAD_CONNECTION, ErrorText.of(e));
    }
}
