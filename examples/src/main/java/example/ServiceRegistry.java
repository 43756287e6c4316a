/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.Change;
import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.View;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Two instances of a service register their addresses, and a caller follows them. */
public final class ServiceRegistry {
    private ServiceRegistry() {}

    public static void main(String[] args) throws InterruptedException {
        try (Quorate store = Quorate.open("mem:")) {
            BlockingQueue<Change> changes = new LinkedBlockingQueue<>();
            View billing = store.view("services/billing/", changes::addAll);

            // The key exists while its client lives. After a crash, it expires with its lease.
            Subscription first = store.register("services/billing/a", "10.0.0.1:8080");
            print(changes.take(), billing);
            store.register("services/billing/b", "10.0.0.2:8080");
            print(changes.take(), billing);
            first.close();
            print(changes.take(), billing);
        }
    }

    private static void print(Change change, View service) {
        System.out.println(change.key() + (change.deleted() ? " is down: " : " is up: ")
                + service.snapshot().entries().stream().map(Entry::text).toList());
    }
}
