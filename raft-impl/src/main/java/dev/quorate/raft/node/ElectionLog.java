/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.logging.Logs;
import dev.quorate.raft.core.TraceListener;
import dev.quorate.raft.spi.Message;
import java.util.EnumSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Logs elections, votes, roles and leader changes. The values are part of the text, as in etcd, because searches and
 * alerts match these lines.
 *
 * <p>Source: etcd-io/raft v3.7.0, {@code raft.go} and {@code node.go}; the messages are those of etcd.
 */
final class ElectionLog implements TraceListener {
    private static final Set<Kind> LOGGED = EnumSet.of(
            Kind.BECOME_FOLLOWER,
            Kind.BECOME_PRE_CANDIDATE,
            Kind.BECOME_CANDIDATE,
            Kind.BECOME_LEADER,
            Kind.START_ELECTION,
            Kind.REQUEST_VOTE,
            Kind.COUNT_VOTE,
            Kind.GRANT_VOTE,
            Kind.REJECT_VOTE,
            Kind.IGNORE_VOTE,
            Kind.SEE_LATER_TERM,
            Kind.LOSE_QUORUM);

    private final Logger log;

    ElectionLog() {
        this(Logs.of(ElectionLog.class));
    }

    ElectionLog(Logger log) {
        this.log = log;
    }

    @Override
    public boolean wants(Kind kind) {
        return LOGGED.contains(kind) && log.isEnabledForLevel(levelOf(kind));
    }

    private static Level levelOf(Kind kind) {
        return kind == Kind.LOSE_QUORUM ? Level.WARN : Level.INFO;
    }

    @Override
    public void on(Event event) {
        Message message = event.message();
        String text = message == null ? roleText(event) : messageText(event, message);
        log.atLevel(levelOf(event.kind())).log(hex(event.nodeId()) + " " + text);
    }

    /** Logs the change, if the leader that a member knows has changed. */
    void leader(long memberId, long before, long now, long term) {
        if (before == now || !log.isInfoEnabled()) {
            return;
        }
        String change;
        if (before == Message.NOBODY) {
            change = "elected leader " + hex(now);
        } else if (now == Message.NOBODY) {
            change = "lost leader " + hex(before);
        } else {
            change = "changed leader from " + hex(before) + " to " + hex(now);
        }
        log.info("raft.node: {} {} at term {}", hex(memberId), change, term);
    }

    private static String roleText(Event event) {
        return switch (event.kind()) {
            case BECOME_FOLLOWER -> "became follower" + atTerm(event);
            case BECOME_PRE_CANDIDATE -> "became pre-candidate" + atTerm(event);
            case BECOME_CANDIDATE -> "became candidate" + atTerm(event);
            case BECOME_LEADER -> "became leader" + atTerm(event);
            case START_ELECTION -> "is starting a new election" + atTerm(event);
            case LOSE_QUORUM -> "stepped down to follower since quorum is not active";
            default -> throw new IllegalArgumentException("no text for " + event.kind());
        };
    }

    private static String messageText(Event event, Message message) {
        String type = message.type().wireName();
        String from = hex(message.from());
        return switch (event.kind()) {
            case REQUEST_VOTE ->
                "[" + position(event.lastTerm(), event.lastIndex()) + "] sent " + type + " request to "
                        + hex(message.to()) + atTerm(event);
            case COUNT_VOTE ->
                "received " + type + (message.reject() ? " rejection" : "") + " from " + from + atTerm(event);
            case GRANT_VOTE -> voteText(event, "cast " + type + " for", message);
            case REJECT_VOTE -> voteText(event, "rejected " + type + " from", message);
            case IGNORE_VOTE -> voteText(event, "ignored " + type + " from", message) + ": lease is not expired";
            case SEE_LATER_TERM ->
                "[term: " + event.state().term() + "] received a " + type + " message with higher term from " + from
                        + " [term: " + message.term() + "]";
            default -> throw new IllegalArgumentException("no text for " + event.kind());
        };
    }

    private static String voteText(Event event, String decision, Message request) {
        return "[" + position(event.lastTerm(), event.lastIndex()) + ", vote: "
                + hex(event.state().vote()) + "] "
                + decision + " " + hex(request.from()) + " [" + position(request.logTerm(), request.index()) + "]"
                + atTerm(event);
    }

    private static String position(long term, long index) {
        return "logterm: " + term + ", index: " + index;
    }

    private static String atTerm(Event event) {
        return " at term " + event.state().term();
    }

    private static String hex(long id) {
        return Long.toHexString(id);
    }
}
