/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** A task that uses the parts of a member never overlaps or follows their closing. */
class OpenPartsTest {
    @Test
    void waitsForARunningTaskAndSkipsALateOne() {
        List<String> events = new CopyOnWriteArrayList<>();
        OpenParts parts = new OpenParts(IllegalStateException::new);
        parts.own(() -> events.add("closed"));
        Thread closer = new Thread(parts::close, "closer");

        parts.runIfOpen(() -> {
            closer.start();
            Conditions.await("the attempt to close", () -> closer.getState() != Thread.State.RUNNABLE);
            events.add("task");
        });
        Conditions.await("the end of the closing", () -> !closer.isAlive());
        parts.runIfOpen(() -> events.add("late task"));

        assertThat(events).containsExactly("task", "closed");
    }

    @Test
    void closesEachPartAfterAnErrorAndRetriesAfterALackOfMemory() {
        List<String> events = new CopyOnWriteArrayList<>();
        Error broken = new LinkageError("broken");
        OpenParts parts = new OpenParts(IllegalStateException::new);
        parts.own(() -> events.add("first"));
        parts.own(new OpenParts(IllegalStateException::new)).own(() -> {
            throw broken;
        });
        parts.own(() -> {
            events.add("last");
            if (events.size() == 1) {
                throw new OutOfMemoryError();
            }
        });

        parts.close();

        assertThat(events).containsExactly("last", "last", "first");
        assertThat(parts.closeFailures()).containsExactly(broken);
    }
}
