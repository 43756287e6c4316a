/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Txn;
import dev.quorate.UnknownOutcomeException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.function.Predicate;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import net.javacrumbs.shedlock.support.Utils;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * ShedLock's locks, as keys with the value {@code DEADLINE HOST TOKEN}. The token is unique to an acquisition.
 *
 * <p>The deadline decides when a lock is free, and the TTL only cleans up. A TTL alone would make jobs skip runs: it is
 * rounded up to seconds, and each new Raft leader restarts it, as happens in a redeploy of an embedded cluster.
 */
final class QuorateLockProvider implements ExtensibleLockProvider {
    private static final Log LOG = LogFactory.getLog(QuorateLockProvider.class);
    private static final int ATTEMPTS = 3;

    private final Quorate store;
    private final String prefix;
    private final SecureRandom tokens = new SecureRandom();

    QuorateLockProvider(Quorate store, String prefix) {
        this.store = store;
        this.prefix = prefix;
    }

    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        Held lock = new Held(configuration, " " + Utils.getHostname() + " " + Long.toHexString(tokens.nextLong()));
        return lock.take(found -> found.isEmpty() || lock.owns(found) || expired(found.get()));
    }

    private static boolean expired(Entry lock) {
        try {
            return !Instant.parse(lock.text().split(" ", 2)[0]).isAfter(ClockProvider.now());
        } catch (DateTimeParseException e) {
            throw new LockException(
                    "The key " + lock.key() + " is not a lock. Move it, or change quorate.shedlock.prefix.", e);
        }
    }

    private final class Held extends AbstractSimpleLock {
        private final String key;
        private final String owner; // the end of the value

        Held(LockConfiguration configuration, String owner) {
            super(configuration);
            this.key = prefix + configuration.getName();
            this.owner = owner;
        }

        boolean owns(Optional<Entry> found) {
            return found.isPresent() && found.get().text().endsWith(owner);
        }

        Optional<SimpleLock> take(Predicate<Optional<Entry>> permitted) {
            Instant deadline = lockConfiguration.getLockAtMostUntil();
            try {
                if (!write(deadline, permitted)) {
                    return Optional.empty();
                }
            } catch (QuorateException e) {
                throw new LockException("Cannot lock " + key + ": " + e.getMessage(), e);
            }
            if (!deadline.isAfter(ClockProvider.now())) {
                throw new LockException("The lock " + key + " expired before it was granted. Raise lockAtMostFor.");
            }
            return Optional.of(this);
        }

        @Override
        protected Optional<SimpleLock> doExtend(LockConfiguration next) {
            Held longer = new Held(next, owner);
            return longer.take(found -> owns(found) && !expired(found.get()));
        }

        /** Throws nothing, which would replace the job's own outcome. */
        @Override
        protected void doUnlock() {
            if (ClockProvider.now().isAfter(lockConfiguration.getLockAtMostUntil())) {
                LOG.warn("The lock " + key + " expired while its job was running. Raise lockAtMostFor.");
            }
            boolean interrupted = Thread.interrupted(); // as after a shutdown has interrupted the job
            try {
                write(lockConfiguration.getLockAtLeastUntil(), this::owns);
            } catch (QuorateException | IllegalStateException e) {
                LOG.warn("Cannot unlock " + key + ", which may stay locked until "
                        + lockConfiguration.getLockAtMostUntil() + ": " + e.getMessage());
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }

        /**
         * Sets the deadline if the present entry permits it, and returns whether it did. A past deadline deletes the
         * key. Each attempt is conditional on the revision it has read, so a retry or a delayed write cannot change the
         * lock of another owner.
         */
        private boolean write(Instant deadline, Predicate<Optional<Entry>> permitted) {
            int unknown = 0;
            for (Optional<Entry> found = store.get(key); permitted.test(found); found = store.get(key)) {
                Txn unchanged = store.txn()
                        .when(Txn.revisionIs(key, found.map(Entry::revision).orElse(0L)));
                Duration left = Duration.between(ClockProvider.now(), deadline);
                try {
                    Txn change = left.compareTo(Duration.ZERO) > 0
                            ? unchanged.thenPut(key, deadline + owner, left)
                            : unchanged.then(Txn.delete(key));
                    if (change.commit().succeeded()) {
                        return true;
                    }
                } catch (UnknownOutcomeException e) {
                    if (++unknown == ATTEMPTS) {
                        throw e;
                    }
                }
            }
            return false;
        }
    }
}
