/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The name of this host, as a label. The JDK's lookup may wait seconds for DNS, and only Linux offers another way. */
final class HostName {
    private static final String UNKNOWN = "unknown-host";

    private HostName() {}

    static String find() {
        Callable<String> lookup = () -> InetAddress.getLocalHost().getHostName();
        return find(Path.of("/proc/sys/kernel/hostname"), lookup, Duration.ofMillis(200));
    }

    static String find(Path ofLinux, Callable<String> lookup, Duration wait) {
        try {
            if (Files.isReadable(ofLinux)) {
                return Files.readString(ofLinux).strip();
            }
            FutureTask<String> name = new FutureTask<>(lookup);
            Thread thread = new Thread(name, "quorate-host-name");
            thread.setDaemon(true);
            thread.start();
            return name.get(wait.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return UNKNOWN;
        } catch (IOException | ExecutionException | TimeoutException e) {
            return UNKNOWN;
        }
    }
}
