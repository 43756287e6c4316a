/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.lease;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.print.Display.Format;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Numbers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Revokes leaked leases: those without keys that were neither granted nor renewed for some time. The API has no
 * conditional revocation, so each lease is checked again right before it is revoked.
 */
final class PruneCommand {
    private static final int CALLS_AT_ONCE = 32;
    private static final int SHOWN_MAX = 10;

    private final Client client;
    private final long idleSeconds;
    private int revoked;

    private PruneCommand(Client client, long idleSeconds) {
        this.client = client;
        this.idleSeconds = idleSeconds;
    }

    static Command create() {
        return new Command(
                        "prune", "Lists the leases that have no keys and are not renewed, and revokes them with --yes")
                .description("""
                    Counts the leases that have no key, and were neither granted nor renewed within --idle. With --yes,
                    it revokes them. With authentication, it needs the role root.

                    A client may renew a long lease only at a third of its TTL, so raise --idle if your clients keep
                    such leases without keys. A leader change can count as a renewal. Each lease is checked again right
                    before it is revoked, but a key that is attached between these two calls is deleted.\
                    """)
                .flags(
                        Flag.duration("idle", "10m", "skip leases that were granted or renewed within this time"),
                        Flag.bool("yes", "revoke the leases"))
                .runs(PruneCommand::run);
    }

    private static void run(Arguments arguments, Console console) {
        long idleSeconds = TimeUnit.NANOSECONDS.toSeconds(arguments.nanos("idle"));
        if (arguments.count() != 0) {
            throw ExitException.badArguments("lease prune takes no argument; \"lease revoke\" revokes a single lease");
        } else if (idleSeconds < 1) {
            throw ExitException.badArguments("--idle must be at least 1s");
        }
        Session session = Session.of(arguments, console);
        if (session.display().format() != Format.SIMPLE) {
            throw ExitException.badArguments("lease prune supports only --write-out=simple");
        }
        PruneCommand command = new PruneCommand(session.timedCalls(), idleSeconds);
        try {
            command.prune(arguments.bool("yes"), console);
        } catch (EtcdException e) {
            String done = command.revoked == 0 ? "" : "; at least " + command.revoked + " leases were revoked";
            throw new ExitException(ExitException.BAD_CONNECTION, ErrorText.of(e) + done);
        }
    }

    private void prune(boolean confirmed, Console console) {
        List<Long> all = client.leases(Leases::leases).ids();
        List<LeaseTimeToLiveResponse> leaked = new ArrayList<>();
        forEach(all, (leases, id) -> leases.timeToLive(id, true), lease -> {
            if (isLeaked(lease)) {
                leaked.add(lease);
            }
        });
        for (LeaseTimeToLiveResponse lease : leaked.subList(0, Math.min(SHOWN_MAX, leaked.size()))) {
            console.out()
                    .println("lease " + Numbers.hex16(lease.id()) + " with TTL(" + lease.grantedTtlSeconds()
                            + "s), idle(" + (lease.grantedTtlSeconds() - lease.ttlSeconds()) + "s)");
        }
        console.out()
                .println(leaked.size() + " of " + all.size()
                        + " leases have no key, and were neither granted nor renewed for " + idleSeconds + "s")
                .flush();
        if (leaked.isEmpty()) {
            return;
        } else if (!confirmed) {
            console.out().println("Nothing was revoked. Repeat the command with --yes to revoke them.");
            return;
        }
        List<Long> ids = leaked.stream().map(LeaseTimeToLiveResponse::id).toList();
        forEach(ids, this::revokeIfLeaked, done -> revoked += done ? 1 : 0);
        console.out()
                .println("revoked " + revoked + " leases; " + (ids.size() - revoked)
                        + " had been used or had ended meanwhile");
    }

    private boolean isLeaked(LeaseTimeToLiveResponse lease) {
        // The remaining TTL is rounded down, so it overstates the idle time by up to a second.
        return lease.ttlSeconds() > 0
                && lease.keys().isEmpty()
                && lease.grantedTtlSeconds() - lease.ttlSeconds() > idleSeconds;
    }

    private CompletableFuture<Boolean> revokeIfLeaked(Leases leases, long id) {
        return leases.timeToLive(id, true)
                .thenCompose(now -> isLeaked(now)
                        ? leases.revoke(id).thenApply(done -> true)
                        : CompletableFuture.completedFuture(false))
                .exceptionallyCompose(failure -> EtcdException.causeOf(failure) instanceof EtcdException known
                                && known.is(EtcdError.LEASE_NOT_FOUND)
                        ? CompletableFuture.completedFuture(false)
                        : CompletableFuture.failedFuture(failure));
    }

    private <T> void forEach(List<Long> ids, BiFunction<Leases, Long, CompletableFuture<T>> call, Consumer<T> result) {
        for (int from = 0; from < ids.size(); from += CALLS_AT_ONCE) {
            Leases leases = client.services().leases();
            ids.subList(from, Math.min(ids.size(), from + CALLS_AT_ONCE)).stream()
                    .map(id -> call.apply(leases, id))
                    .toList()
                    .forEach(answer -> result.accept(Client.await(answer)));
        }
    }
}
