/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.auth;

import dev.quorate.api.bytes.Bytes;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Tokens of logged-in users. Each use of a token extends its validity. They are only kept in memory: a restarted member
 * knows no token.
 *
 * <p>The log does not say when a login was made, or when its token was last used. So a login that is applied late or
 * again gets no token here, since that may have expired. Its client has to log in again.
 *
 * <p>The number of tokens is bounded. If there are more, the one that was unused for the longest time is discarded, and
 * its client has to log in again.
 *
 * <p>Thread-safe. Source: etcd v3.7.1, {@code server/auth/simple_token.go}.
 */
@API(status = API.Status.INTERNAL)
public final class SimpleTokens {
    private final long ttlNanos;
    private final int countMax;
    private final boolean hashed;

    /** Sorted by last use, and so by expiry too, since all tokens have the same TTL. */
    private final Map<String, Session> sessions = new LinkedHashMap<>(16, 0.75f, true);

    private long replayEnd = Long.MAX_VALUE; // the last entry that may be old
    private @Nullable Long contactNanos; // null if the log does not report its contact

    private static final class Session {
        final String user;
        long expiryNanos;

        Session(String user, long expiryNanos) {
            this.user = user;
            this.expiryNanos = expiryNanos;
        }
    }

    /**
     * Creates an empty set of tokens.
     *
     * @param ttlNanos validity of a token after its last use
     * @param countMax maximum number of tokens; 0 if the cluster uses other tokens
     * @param hashed whether the log gets only a hash of each token, because others may read the log
     */
    public SimpleTokens(long ttlNanos, int countMax, boolean hashed) {
        this.hashed = hashed;
        this.ttlNanos = ttlNanos;
        this.countMax = countMax;
    }

    /** Returns the random part of a token as the replicated log stores it: hashed or unchanged. */
    public String logged(String secret) {
        try {
            return hashed
                    ? HexFormat.of()
                            .formatHex(MessageDigest.getInstance("SHA-256")
                                    .digest(Bytes.utf8(secret).toArray()))
                    : secret;
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM has no SHA-256", e);
        }
    }

    /** Ends a replay at the first read index after a start or a reload. Until then, no login counts. */
    public synchronized void acceptLoginsAfter(long readIndex) {
        replayEnd = Math.min(replayEnd, readIndex);
    }

    /** Notes that all entries that were committed at a time are applied. Logins count for one TTL from then. */
    public synchronized void caughtUp(long appliedIndex, long nanos) {
        acceptLoginsAfter(appliedIndex);
        contactNanos = nanos;
    }

    /**
     * Adds the token of a login, unless that may be old.
     *
     * @param user name of the user
     * @param index index of the log entry
     * @param nowNanos the current monotonic time
     */
    synchronized void add(String token, Bytes user, long index, long nowNanos) {
        if (index <= replayEnd || (contactNanos != null && nowNanos - contactNanos > ttlNanos)) {
            return;
        }
        removeExpired(nowNanos);
        // The sessions of a user share its name, which may have 32 KiB.
        sessions.put(token, new Session(user.toUtf8().intern(), nowNanos + ttlNanos));
        if (sessions.size() > countMax) {
            Iterator<?> oldest = sessions.values().iterator();
            oldest.next();
            oldest.remove();
        }
    }

    private void removeExpired(long nowNanos) {
        Iterator<Session> oldest = sessions.values().iterator();
        while (oldest.hasNext() && oldest.next().expiryNanos - nowNanos <= 0) {
            oldest.remove();
        }
    }

    /**
     * Returns the user of a token and extends the validity of the token.
     *
     * @param token the token of a request; may have any content
     * @param nowNanos the current monotonic time
     * @return name of the user; null if the token is unknown or has expired
     */
    public synchronized @Nullable String use(String token, long nowNanos) {
        removeExpired(nowNanos);
        int point = hashed ? token.lastIndexOf('.') : -1;
        Session session = sessions.get(point < 0 ? token : logged(token.substring(0, point)) + token.substring(point));
        if (session == null) {
            return null;
        }
        session.expiryNanos = nowNanos + ttlNanos;
        return session.user;
    }

    /** Invalidates the tokens of a user. */
    synchronized void removeAllOf(Bytes user) {
        String name = user.toUtf8();
        sessions.values().removeIf(session -> session.user.equals(name));
    }

    /** Invalidates all tokens. */
    synchronized void clear() {
        sessions.clear();
    }

    /** Invalidates all tokens, and ignores logins until the end of the replay is known. */
    synchronized void beginReplay() {
        clear();
        replayEnd = Long.MAX_VALUE;
    }
}
