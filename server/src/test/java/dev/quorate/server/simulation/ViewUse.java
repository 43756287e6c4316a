/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.recipe.LocalView;
import dev.quorate.recipe.WorkLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A view with short pages. Both its state and the copy that its listener builds must equal the store. */
final class ViewUse implements Use {
    private final Application app;
    private final Revisions revisions;
    private final KeyRange range;
    private final LocalView view;
    private final Map<Bytes, KeyValue> copy = new TreeMap<>();
    private LocalView.State checked;
    private long delivered;
    private int waiters;
    private CompletableFuture<?> listening = CompletableFuture.completedFuture(null);
    private boolean closed;
    private boolean ended;

    ViewUse(Application app, KeyRange range) {
        this.app = app;
        this.range = range;
        revisions = app.world.revisions();
        WorkLog log = new WorkLog(app.process, null);
        view = LocalView.start(app.services, app.turns, range, 1 + app.world.dice(8), log, this::onChanges);
        checked = view.state();
        app.when(view.ended(), (nothing, failure) -> {
            ended = true;
            app.require(closed && failure == null, "a view ends only if it is closed", failure);
        });
    }

    private CompletionStage<?> onChanges(List<Event> events, long revision) {
        app.require(listening.isDone(), "a listener is called serially", revision);
        for (Event event : events) {
            if (event.type() == EventType.PUT) {
                copy.put(event.kv().key(), event.kv());
            } else {
                copy.remove(event.kv().key());
            }
        }
        requireStore(List.copyOf(copy.values()), revision);
        long changes = 0;
        for (long main = delivered + 1; main <= revision; main++) {
            changes += revisions.at(main).stream()
                    .filter(row -> range.contains(row.kv().key()))
                    .count();
        }
        app.tally.count(
                delivered > 0 && events.size() < changes ? RecipeEvent.VIEW_LISTED_AGAIN : RecipeEvent.VIEW_CHANGE);
        delivered = revision;
        listening = WatchUse.work(app);
        return listening;
    }

    private void requireStore(List<KeyValue> content, long revision) {
        List<KeyValue> stored = revisions.range(range, revision);
        app.require(
                revision <= revisions.last() && content.equals(stored),
                "a view equals the store at its revision",
                revision,
                content,
                stored);
    }

    @Override
    public void check() {
        LocalView.State state = view.state();
        if (state.revision() != checked.revision() || !state.keys().equals(checked.keys())) {
            app.require(
                    state.revision() >= checked.revision(),
                    "the revision of a view never decreases",
                    state.revision(),
                    checked.revision());
            List<KeyValue> content = new ArrayList<>();
            state.keys().forEach(content::add);
            requireStore(content, state.revision());
            checked = state;
        }
    }

    /** Waits for the latest revision, which may have changed nothing in the range. */
    @Override
    public void act() {
        long wanted = revisions.last();
        waiters++;
        app.when(view.await(wanted), (nothing, failure) -> {
            waiters--;
            app.require(
                    failure == null ? view.state().revision() >= wanted : closed,
                    "a view reaches an awaited revision",
                    wanted,
                    failure);
            if (failure == null) {
                app.tally.count(RecipeEvent.VIEW_AWAITED);
            }
        });
    }

    @Override
    public boolean hasRecovered() {
        return closed
                ? isEnded()
                : waiters == 0
                        && checked.revision() > 0
                        && List.copyOf(copy.values()).equals(revisions.range(range, revisions.last()));
    }

    @Override
    public void close() {
        closed = true;
        view.close();
    }

    @Override
    public boolean isEnded() {
        return ended && waiters == 0;
    }

    @Override
    public String toString() {
        return "view at " + checked.revision() + " with " + waiters + " waiters";
    }
}
