/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.ModelHistory.DATA;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Change;
import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Subscription;
import dev.quorate.View;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A watch or a view of {@link RecipesModelIT}, which records what it gets and compares that with the model. */
abstract class ModelSubscriber {
    final String name;
    final Map<String, Entry> copy = new TreeMap<>(); // guarded by this, like the fields of the subclasses
    volatile @Nullable Subscription subscription;
    private volatile @Nullable Error nextFailure;

    private ModelSubscriber(String name) {
        this.name = name;
    }

    /** Starts a watch at a revision, or with 0 now. */
    static ModelSubscriber watch(ModelApplication owner, ModelHistory history, long from) {
        Quorate store = owner.store;
        Watcher watcher = ModelApplication.retry("a watch of " + owner, () -> {
            Watcher attempt = new Watcher("a watch of " + owner, history, from == 0);
            attempt.subscription = store.watch(DATA, from, attempt::onChanges);
            return attempt;
        });
        watcher.next = from > 0 ? from : ModelApplication.retry("a put of " + owner, () -> store.put(DATA + "0", ""));
        return watcher;
    }

    static ModelSubscriber view(ModelApplication owner) {
        return ModelApplication.retry("a view of " + owner, () -> {
            Viewer attempt = new Viewer("a view of " + owner);
            attempt.subscription = owner.store.view(DATA, attempt::onChanges);
            return attempt;
        });
    }

    final synchronized void onChanges(List<Change> changes) {
        Error failure = nextFailure;
        if (failure != null) {
            throw failure;
        }
        ModelHistory.apply(changes, copy);
        record(changes);
    }

    abstract void record(List<Change> changes);

    /** Checks the records, except those that are ahead of the last history. */
    abstract void check(List<ModelHistory> histories);

    abstract boolean isView();

    final void throwInNextCall(Error failure) {
        nextFailure = failure;
    }

    final synchronized boolean has(String key) {
        return copy.containsKey(key);
    }

    final CompletableFuture<Optional<Throwable>> end() {
        return ModelApplication.endOf(Objects.requireNonNull(subscription));
    }

    final void close() {
        Objects.requireNonNull(subscription).close();
    }

    @Override
    public final String toString() {
        return name;
    }

    private static final class Watcher extends ModelSubscriber {
        private final ModelHistory history;
        private final List<List<Change>> calls = new ArrayList<>();
        private boolean mayBeginEarlier;
        private long next;

        Watcher(String name, ModelHistory history, boolean fromNow) {
            super(name);
            this.history = history;
            mayBeginEarlier = fromNow;
        }

        @Override
        void record(List<Change> changes) {
            calls.add(List.copyOf(changes));
        }

        @Override
        synchronized void check(List<ModelHistory> histories) {
            boolean replaced = !history.equals(histories.getLast());
            while (!calls.isEmpty() && (replaced || calls.get(0).get(0).revision() <= history.revision())) {
                List<Change> call = calls.remove(0);
                long revision = call.get(0).revision();
                next = mayBeginEarlier ? Math.min(next, revision) : next;
                mayBeginEarlier = false;
                while (next < revision && history.changesAt(next).isEmpty()) {
                    next++;
                }
                assertThat(call)
                        .as("%s gets each change of one history once and in order", name)
                        .isEqualTo(history.changesAt(next++));
            }
        }

        @Override
        boolean isView() {
            return false;
        }
    }

    private static final class Viewer extends ModelSubscriber {
        private final List<Shown> shown = new ArrayList<>();

        private record Shown(View.Snapshot snapshot, List<Entry> sumOfChanges) {}

        Viewer(String name) {
            super(name);
        }

        @Override
        void record(List<Change> changes) {
            try {
                if (subscription instanceof View view) { // the first call comes before the assignment
                    shown.add(new Shown(view.snapshot(), List.copyOf(copy.values())));
                }
            } catch (QuorateException e) {
                // the view has failed during this call, which the test learns from its end
            }
        }

        @Override
        synchronized void check(List<ModelHistory> histories) {
            for (Shown each : shown) {
                assertThat(each.sumOfChanges())
                        .as("the changes of %s lead to its snapshot", name)
                        .isEqualTo(each.snapshot().entries());
            }
            shown.removeIf(each -> histories.stream().anyMatch(history -> history.had(each.snapshot())));
            long known = histories.getLast().revision();
            assertThat(shown)
                    .as("%s shows only states that the store has had", name)
                    .noneMatch(each -> each.snapshot().revision() <= known);
            if (end().getNow(Optional.empty()).isPresent() && subscription instanceof View view) {
                assertThatThrownBy(view::snapshot, "%s shows nothing after its failure", name)
                        .isInstanceOf(QuorateException.class);
            }
        }

        @Override
        boolean isView() {
            return true;
        }
    }
}
