/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.raft.simulation.Rules;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.schema.Command;
import dev.quorate.schema.Commands;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Records the first violation, since members catch exceptions that are thrown inside of them. Also records which
 * commands the network has duplicated.
 */
final class ServerRules implements Rules {
    /** The conditional rules of the clients in the profile {@code server}. */
    enum Check {
        APPLIED_ONCE,
        EQUAL_HASHES,
        FAILED_COMPARISON,
        REJECTED_WRITE,
        LEASE_EXPIRY,
        LEASE_RENEWAL,
        LEASE_KEYS,
        WATCH_COMPACTED,
        WATCH_PROGRESS,
        HUNG_DISK
    }

    final Tally<Check> tally = new Tally<>(Check.class);
    private final Set<Bytes> repeated = new HashSet<>(); // values of duplicated writes; iteration order must not matter
    private final Set<Long> repeatedGrants = new HashSet<>(); // lease ids of duplicated grants
    private @Nullable Violation first;

    @Override
    public Violation violated(String rule, Object... values) {
        Violation violation = new Violation(rule, values);
        if (first == null) {
            first = violation;
        }
        return violation;
    }

    /** Throws the first violation, if there is one. */
    void check() {
        if (first != null) {
            throw first;
        }
    }

    boolean isRepeated(Bytes value) {
        return repeated.contains(value);
    }

    /** Returns whether a lease may exist again after it has expired, because the network has duplicated its grant. */
    boolean isGrantRepeated(long lease) {
        return repeatedGrants.contains(lease);
    }

    @Override
    public void repeats(Message message) {
        if (message.type() != MessageType.PROPOSE) {
            return;
        }
        for (Entry entry : message.entries()) {
            if (entry.type() == EntryType.NORMAL && !entry.data().isEmpty()) {
                repeats(Commands.decode(entry.data()).command());
            }
        }
    }

    private void repeats(Command<?> command) {
        switch (command.kind()) {
            case PUT -> repeated.add(((Command.Put) command).request().value());
            case LEASE_GRANT ->
                repeatedGrants.add(((Command.LeaseGrant) command).request().id());
            case TXN -> {
                TxnRequest txn = ((Command.Txn) command).request();
                repeats(txn.success());
                repeats(txn.failure());
            }
            default -> {}
        }
    }

    private void repeats(List<RequestOp> operations) {
        for (RequestOp operation : operations) {
            if (operation instanceof PutRequest put) {
                repeated.add(put.value());
            }
        }
    }
}
