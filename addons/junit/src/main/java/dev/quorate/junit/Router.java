/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Services;
import dev.quorate.server.embed.EmbeddedMember;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Connects calls and streams to members, and ends those whose member they must leave. Thread-safe. */
final class Router {
    final ResponseLosses losses = new ResponseLosses();

    private final Set<Connection> open = new HashSet<>();
    private boolean closed;

    /** One call or stream on one run of a member. */
    final class Connection implements AutoCloseable {
        final Services services;

        /** Completes with the error for the client, if the connection is cut before it is closed. */
        final CompletableFuture<EtcdError> cut = new CompletableFuture<>();

        private final BooleanSupplier usable;

        private Connection(Services services, BooleanSupplier usable) {
            this.services = services;
            this.usable = usable;
        }

        boolean losesResponseTo(@Nullable Object request) {
            return losses.loses(request);
        }

        @Override
        public void close() {
            synchronized (Router.this) {
                open.remove(this);
            }
        }
    }

    /**
     * Connects to a member for as long as it is usable.
     *
     * @throws EtcdException if there is none; a client then tries again
     */
    synchronized Connection connect(Optional<TestMember> target, Predicate<TestMember> usable) {
        if (closed) {
            throw EtcdError.STOPPED.exception().unprocessed();
        }
        TestMember member =
                target.orElseThrow(() -> EtcdError.NO_LEADER.exception().unprocessed());
        EmbeddedMember running = member.running();
        if (running == null || !usable.test(member)) {
            throw new EtcdException(StatusCode.UNAVAILABLE, member + " is stopped or isolated").unprocessed();
        }
        Connection connection = new Connection(running.services(), () -> usable.test(member));
        open.add(connection);
        return connection;
    }

    /** Cuts the connections to members that are no longer usable. */
    void review() {
        cut(connection -> !connection.usable.getAsBoolean(), EtcdError.LEADER_CHANGED);
    }

    void close() {
        synchronized (this) {
            closed = true;
        }
        cut(connection -> true, EtcdError.STOPPED);
    }

    private void cut(Predicate<Connection> which, EtcdError error) {
        List<Connection> ended;
        synchronized (this) {
            ended = open.stream().filter(which).toList();
            ended.forEach(open::remove);
        }
        ended.forEach(connection -> connection.cut.complete(error));
    }
}
