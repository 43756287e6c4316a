/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import java.util.concurrent.locks.Lock;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** A job that each instance schedules, and that only one runs at a time. */
@Component
class ReportJob {
    private final Quorate store;
    private final LockRegistry<?> locks;
    private final String instance;

    ReportJob(Quorate store, LockRegistry<?> locks, @Value("${instance}") String instance) {
        this.store = store;
        this.locks = locks;
        this.instance = instance;
    }

    @Scheduled(fixedDelayString = "${report.delay:1m}")
    void run() throws InterruptedException {
        Lock lock = locks.obtain("report");
        if (lock.tryLock()) {
            try {
                report();
            } finally {
                lock.unlock();
            }
        }
    }

    /** Stands for real work. The key {@code millis/INSTANCE} sets how long it takes. */
    private void report() throws InterruptedException {
        long millis =
                Long.parseLong(store.get("millis/" + instance).map(Entry::text).orElse("300"));
        System.out.println(instance + " begins a report of " + millis + " ms");
        Thread.sleep(millis);
        store.put("last-report", instance);
        System.out.println(instance + " ends its report");
    }
}
