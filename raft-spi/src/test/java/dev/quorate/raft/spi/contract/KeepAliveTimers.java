/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi.contract;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;

/** Checks the keep-alive timers of TCP sockets, as Linux shows them. */
public final class KeepAliveTimers {
    private static final int LOCAL = 1;
    private static final int REMOTE = 2;
    private static final int STATE = 3;
    private static final int TIMER = 5;
    private static final String ESTABLISHED = "01";
    private static final String KEEP_ALIVE = "02:";
    private static final int HUNDREDTHS_MAX = 3_000;

    private KeepAliveTimers() {}

    /** Asserts that a port has accepted connections, and that each sends a probe within 30 seconds. */
    public static void assertAccepted(int port) throws IOException {
        await(LOCAL, port);
    }

    /** Asserts that there are connections to a port, and that each sends a probe within 30 seconds. */
    public static void assertDialled(int port) throws IOException {
        await(REMOTE, port);
    }

    static boolean hasConnections(int port) throws IOException {
        return !timers(LOCAL, port).isEmpty();
    }

    /** Repeats the check, since a socket with unacknowledged data shows another timer. */
    private static void await(int column, int port) throws IOException {
        List<String> timers = List.of();
        for (int i = 0; i < 500; i++) {
            timers = timers(column, port);
            if (!timers.isEmpty() && timers.stream().allMatch(KeepAliveTimers::isDueSoon)) {
                return;
            }
            LockSupport.parkNanos(20_000_000);
        }
        throw new AssertionError("timers of the sockets of port " + port + ": " + timers);
    }

    private static boolean isDueSoon(String timer) {
        return timer.startsWith(KEEP_ALIVE)
                && Long.parseLong(timer.substring(KEEP_ALIVE.length()), 16) <= HUNDREDTHS_MAX;
    }

    private static List<String> timers(int column, int port) throws IOException {
        String suffix = String.format(Locale.ROOT, ":%04X", port);
        List<String> timers = new ArrayList<>();
        for (Path table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
            for (String line : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
                String[] fields = line.strip().split(" +", -1);
                if (fields[column].endsWith(suffix) && fields[STATE].equals(ESTABLISHED)) {
                    timers.add(fields[TIMER]);
                }
            }
        }
        return timers;
    }
}
