/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import org.apiguardian.api.API;
import org.springframework.context.ApplicationEvent;

/**
 * Properties of {@code spring.config.import=quorate:…} have changed. The environment already has the new values, and
 * Spring Cloud, if present, has refreshed the beans. Events come one at a time, and one may cover several writes.
 *
 * <p>Changes during the startup are published too. The writes of one transaction under one prefix arrive in the same
 * event. Listeners run on the thread that rebinds the beans, so the next change waits until they return. If a listener
 * throws, the change stays in effect, and the remaining listeners miss the event.
 */
@API(status = API.Status.STABLE)
public final class QuorateConfigChangedEvent extends ApplicationEvent {
    private static final long serialVersionUID = 1L;

    /** Names of the properties. */
    private final TreeSet<String> names;

    /** Creates an event whose source is usually the application context. */
    public QuorateConfigChangedEvent(Object source, Set<String> names) {
        super(source);
        this.names = new TreeSet<>(names);
    }

    /**
     * Returns the sorted names of the properties that were added, changed or removed, as the store spells them. A
     * source of higher precedence may hide such a change.
     *
     * <p>Only properties whose keys were written are listed. If {@code url} has a placeholder for {@code host}, a
     * change of {@code host} does not list {@code url}.
     */
    public Set<String> names() {
        return Collections.unmodifiableSet(names);
    }
}
