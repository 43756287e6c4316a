/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.io;

import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;

/** The clock of the machine. */
@API(status = API.Status.INTERNAL)
public final class SystemTimer implements Timer {
    public SystemTimer() {}

    @Override
    public long monotonicNanos() {
        return System.nanoTime();
    }

    @Override
    public long wallMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public void pause(long nanos) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(nanos);
    }
}
