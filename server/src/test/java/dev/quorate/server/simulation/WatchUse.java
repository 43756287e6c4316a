/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.recipe.ChangeFeed;
import dev.quorate.recipe.HistoryCompacted;
import dev.quorate.recipe.WorkLog;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A watch, whose listener is sometimes slow. It must get exactly the stored changes. */
final class WatchUse implements Use {
    private final Application app;
    private final Revisions revisions;
    private final KeyRange range;
    private final ChangeFeed feed;
    private long next;
    private CompletableFuture<?> listening = CompletableFuture.completedFuture(null);
    private boolean closed;
    private boolean ended;

    WatchUse(Application app, KeyRange range) {
        this.app = app;
        this.range = range;
        revisions = app.world.revisions();
        next = Math.max(1, revisions.last() + 1 - app.world.dice(6));
        WorkLog log = new WorkLog(app.process, null);
        feed = ChangeFeed.start(app.services, app.turns, range, next, log, this::onChanges);
        app.when(feed.ended(), (nothing, failure) -> onEnd(failure));
    }

    /** Returns a stage that completes at once, soon or after seconds. */
    static CompletableFuture<?> work(Application app) {
        CompletableFuture<?> done = new CompletableFuture<>();
        int dice = app.world.dice(20);
        if (dice < 8) {
            done.complete(null);
        } else {
            app.process.after(app.world.dice(dice == 8 ? 3000 : 20), () -> done.complete(null));
        }
        return done;
    }

    private CompletionStage<?> onChanges(List<Event> events, long revision) {
        app.require(listening.isDone(), "a listener is called serially", revision);
        app.require(
                next <= revision && revision <= revisions.last() && matches(events, stored(revision)),
                "a watch delivers each change once, in order and in whole revisions",
                next,
                revision,
                events);
        events.forEach(event -> app.tally.count(RecipeEvent.WATCH_CHANGE));
        next = revision + 1;
        listening = work(app);
        return listening;
    }

    /** Returns the changes that the watch has not delivered, up to a revision. */
    private List<Revisions.Row> stored(long revision) {
        List<Revisions.Row> rows = new ArrayList<>();
        for (long main = next; main <= revision; main++) {
            revisions.at(main).stream()
                    .filter(row -> range.contains(row.kv().key()))
                    .forEach(rows::add);
        }
        return rows;
    }

    private static boolean matches(List<Event> events, List<Revisions.Row> rows) {
        boolean equal = events.size() == rows.size();
        for (int i = 0; equal && i < rows.size(); i++) {
            Event event = events.get(i);
            Revisions.Row row = rows.get(i);
            equal = row.tombstone()
                    ? event.type() == EventType.DELETE
                            && event.kv().key().equals(row.kv().key())
                            && event.kv().modRevision() == row.main()
                    : event.type() == EventType.PUT && event.kv().equals(row.kv());
        }
        return equal;
    }

    private void onEnd(@Nullable Throwable failure) {
        ended = true;
        boolean compacted = failure != null && EtcdException.causeOf(failure) instanceof HistoryCompacted;
        app.require(
                compacted ? next < revisions.compacted() : closed && failure == null,
                "a watch ends only if it is closed or its next revision is compacted",
                next,
                failure);
        if (compacted) {
            app.tally.count(RecipeEvent.WATCH_COMPACTED);
        }
    }

    @Override
    public boolean hasRecovered() {
        return ended || stored(revisions.last()).isEmpty();
    }

    @Override
    public void close() {
        closed = true;
        feed.close();
    }

    @Override
    public boolean isEnded() {
        return ended;
    }

    @Override
    public String toString() {
        return "watch at " + next;
    }
}
