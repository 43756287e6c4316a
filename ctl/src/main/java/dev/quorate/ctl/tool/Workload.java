/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.tool;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.PutRequest;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Progress;
import dev.quorate.ctl.io.Timer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** Writes by many clients, each with its own connection and one request at a time. */
final class Workload {
    private static final double NANOS_PER_SECOND = 1e9;

    private final Timer timer;
    private final Bytes prefix;
    private final int keyLength;
    private final Bytes value;
    private final SplittableRandom random;

    private final Map<String, Integer> errors = new TreeMap<>();
    private long count;
    private double sum;
    private double squares;
    private double slowest;

    /**
     * @param prefix prefix of all keys
     * @param keyLength length of the rest of each key, in bytes
     * @param valueLength length of each value, in bytes
     */
    Workload(Timer timer, Bytes prefix, int keyLength, int valueLength) {
        this.timer = timer;
        this.prefix = prefix;
        this.keyLength = keyLength;
        this.value = Bytes.wrap(new byte[valueLength]);
        this.random = new SplittableRandom(timer.wallMillis());
    }

    /**
     * Results.
     *
     * @param slowest longest duration of a request, in seconds
     * @param deviation standard deviation of the durations, in seconds
     * @param errors number of failures by text
     */
    record Results(double perSecond, double slowest, double deviation, Map<String, Integer> errors) {}

    /**
     * Writes keys until their number is reached.
     *
     * @param perSecond limit of the rate; 0 for none
     */
    Results run(List<Client> clients, long requests, int perSecond, Progress progress) {
        long start = timer.monotonicNanos();
        long[] next = {0};
        List<Thread> threads = new ArrayList<>();
        for (Client client : clients) {
            Thread thread = new Thread(() -> write(client, next, requests, perSecond, start), "client");
            thread.setDaemon(true);
            thread.start();
            threads.add(thread);
        }
        try {
            for (Thread thread : threads) {
                while (thread.isAlive()) {
                    thread.join(100);
                    synchronized (this) {
                        progress.update(count, requests);
                    }
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ExitException(ExitException.FAILED, "interrupted");
        }
        progress.end();
        double seconds = (timer.monotonicNanos() - start) / NANOS_PER_SECOND;
        double average = count == 0 ? 0 : sum / count;
        double variance = count == 0 ? 0 : Math.max(0, squares / count - average * average);
        return new Results(count / seconds, slowest, Math.sqrt(variance), errors);
    }

    private void write(Client client, long[] next, long requests, int perSecond, long start) {
        while (true) {
            long number;
            Bytes key;
            synchronized (this) {
                number = next[0]++;
                key = key();
            }
            if (number >= requests || !awaitTurn(number, perSecond, start)) {
                return;
            }
            long begin = timer.monotonicNanos();
            String error = "";
            try {
                client.kv(kv -> kv.put(PutRequest.of(key, value)));
            } catch (EtcdException e) {
                error = ErrorText.of(e);
            }
            record((timer.monotonicNanos() - begin) / NANOS_PER_SECOND, error);
        }
    }

    /** Spreads the requests evenly over time. Returns false if the thread was interrupted. */
    private boolean awaitTurn(long number, int perSecond, long start) {
        if (perSecond == 0) {
            return true;
        }
        long due = start + (long) (number * NANOS_PER_SECOND / perSecond);
        long wait = due - timer.monotonicNanos();
        try {
            if (wait > 0) {
                timer.pause(wait);
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private Bytes key() {
        byte[] rest = new byte[keyLength];
        long number = random.nextLong();
        for (int i = 0; i < Long.BYTES; i++) {
            rest[i] = (byte) (number >> (8 * i));
        }
        return prefix.concat(Bytes.wrap(rest));
    }

    private synchronized void record(double seconds, String error) {
        if (!error.isEmpty()) {
            errors.merge(error, 1, Integer::sum);
            return;
        }
        count++;
        sum += seconds;
        squares += seconds * seconds;
        slowest = Math.max(slowest, seconds);
    }
}
