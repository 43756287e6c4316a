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
 *
 * <p><b>Beans.</b> With Spring Cloud, constructor-bound beans keep their values until the next restart. So does a bean
 * without a no-argument constructor, unless at least one of its properties was defined at startup. If the import is
 * declared in Spring Cloud's legacy {@code bootstrap.properties}, no bean is rebound. With that file, {@code cipher}
 * values are decrypted only at startup.
 *
 * <p>A bean whose values change is destroyed, bound and initialized in place, one property after the other. A
 * collection with a setter is replaced in one step. One without a setter gets its new elements before it loses the
 * former ones, so it must be thread-safe. Use the refresh scope for a bean whose properties must change together. The
 * source of Spring Cloud's {@code EnvironmentChangeEvent} is the environment.
 *
 * <p><b>Deletions.</b> A deleted property returns to its default in each refreshed bean. If a bean that uses it is not
 * refreshed, a warning names both. A logger returns to the level that the property has replaced. If the level was
 * already stored at startup, the logger inherits its parent's level instead, and the root logger gets {@code INFO}.
 *
 * <p><b>Rejected changes.</b> The beans, the log levels and the environment keep their values, and no event lists the
 * properties of a rejected change. The log does not quote its values. A value that cannot be parsed, has the wrong
 * type, fails validation or is an invalid log level is not tried again. If a post-processor throws, the change is
 * retried after seconds. If a setter or an initialization method throws, or a bean in the refresh scope cannot be
 * created, the pauses grow to minutes. To retry at once, write the key again.
 *
 * <p>With Spring Cloud, a change is first checked on new instances, and a deletion creates an instance of each affected
 * bean to learn its defaults. So constructors, bean methods, setters and initialization methods run several times, and
 * their effects outside the bean are not undone. A change is not all-or-nothing in these cases:
 *
 * <ul>
 *   <li>Code that reads the environment during a check or a retry sees the new values, even if they are then rejected.
 *   <li>The real beans briefly have rejected values if only an initialization method or a bean in the refresh scope
 *       rejects them. The same holds if a properties class is {@link AutoCloseable}, lacks a no-argument constructor,
 *       or needs other beans to check a value.
 *   <li>A value is not checked for a constructor-bound bean, a lazy bean in the refresh scope, or a {@code Value}
 *       annotation outside that scope. An invalid one fails when the bean is next created, at the latest after a
 *       restart.
 *   <li>An instance that has missed a deletion or an overwritten value, because the history was compacted during an
 *       outage, may apply the rest of that transaction alone.
 * </ul>
 *
 * <p><b>Wrapped property sources.</b> A wrapper such as Jasypt's also covers changed values and new single-property
 * keys. So that it notices an added document, the starter publishes Spring Cloud's {@code EnvironmentChangeEvent}
 * without keys, even if the change is rejected.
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
