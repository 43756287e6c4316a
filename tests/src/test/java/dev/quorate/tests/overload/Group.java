/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Clients that all send the same request, and the count of their results. Thread-safe once it is set up. */
final class Group {
    /** Bytes of a response that show that the server sends data, and not only an acknowledgement. */
    static final int DATA_BYTES = 2048;

    private static final long QUIET_NANOS = 500_000_000;

    /** Results with which a server may reject any load. */
    private static final Pattern REFUSAL = Pattern.compile(
            "(grpc (8|14)|http (429|503|504)|closed|reset (7|11))\\b.*|.*(too many requests|request timed out).*");

    /** Speed at which a client reads, in bytes for each tick of the generator. */
    enum Reading {
        FAST(8 << 20),
        SLOW(4096),
        /** Reads the start of the response. Then gRPC grants no more window, and HTTP/1.1 leaves its socket unread. */
        STOPPED(0);

        final int bytesPerTick;

        Reading(int bytesPerTick) {
            this.bytesPerTick = bytesPerTick;
        }
    }

    /** Evidence that the load has reached the server. */
    enum Proof {
        /** The server has read as much of the requests as it will: no byte was sent for half a second. */
        SENT,
        /** A request has a result, which may be a refusal. */
        ENDED,
        /** A response has delivered data, or all have ended because other groups had taken the room. */
        DATA,
        /** A request has ended with the expected result, and with the expected size. */
        RESULT,
        /** The same, and each client has a result. */
        ALL_RESULTS,
        /** The same, for each repetition. */
        REPEATED
    }

    final String name;
    final Request request;
    final int connections;
    int streams = 1;
    int repetitions = 1;
    int pauseMillis;
    Reading reading = Reading.FAST;
    private Proof proof = Proof.RESULT;
    private Pattern expected = Pattern.compile("grpc 0|http 20[01]");
    private long responseBytesMin;

    private final Map<String, Integer> results = new TreeMap<>();
    private int started;
    private int written;
    private int withData;
    private int ended;
    private int asExpected;
    private int open;
    private int openMax;
    private long sentNanos = System.nanoTime();
    private long sentBytes;
    private long receivedBytes;

    Group(String name, int connections, Request request) {
        this.name = name;
        this.connections = connections;
        this.request = request;
    }

    /** Sets the number of parallel calls on each gRPC connection. */
    Group streams(int count) {
        streams = count;
        return this;
    }

    /** Lets each client connect again, after a pause, when it has all results. */
    Group repeat(int times, int millis) {
        repetitions = times;
        pauseMillis = millis;
        return this;
    }

    Group reading(Reading speed) {
        reading = speed;
        return proof(Proof.DATA);
    }

    Group proof(Proof evidence) {
        proof = evidence;
        return this;
    }

    /** Sets the beginning of the results that are right for this request, as a regular expression. */
    Group expect(String result) {
        expected = Pattern.compile("(" + result + ").*");
        return this;
    }

    Group expectBytes(long count) {
        responseBytesMin = count;
        return this;
    }

    synchronized void connected() {
        openMax = Math.max(openMax, ++open);
    }

    synchronized void disconnected() {
        open--;
    }

    synchronized void started() {
        started++;
    }

    synchronized void sent(int bytes, boolean last) {
        sentNanos = System.nanoTime();
        sentBytes += bytes;
        written += last ? 1 : 0;
    }

    /** Counts bytes of a response that had {@code earlierBytes} before them. */
    synchronized void received(long earlierBytes, int bytes) {
        receivedBytes += bytes;
        withData += earlierBytes < DATA_BYTES && earlierBytes + bytes >= DATA_BYTES ? 1 : 0;
    }

    synchronized void ended(String result, long responseBytes) {
        boolean right = expected.matcher(result).matches();
        ended++;
        asExpected += right && responseBytes >= responseBytesMin ? 1 : 0;
        results.merge(right && responseBytes < responseBytesMin ? "too short: " + result : result, 1, Integer::sum);
    }

    /** Returns whether all clients have begun, and the server has read or rejected a request. */
    synchronized boolean hasArrived() {
        return started >= connections * streams && written + ended > 0;
    }

    synchronized boolean isProven() {
        return hasArrived()
                && switch (proof) {
                    case SENT -> System.nanoTime() - sentNanos > QUIET_NANOS;
                    case ENDED -> ended > 0;
                    case DATA -> withData > 0 || ended == started;
                    case RESULT -> asExpected > 0;
                    case ALL_RESULTS -> asExpected > 0 && ended >= connections * streams;
                    case REPEATED -> asExpected > 0 && ended >= connections * streams * repetitions;
                };
    }

    /** Returns whether there are groups that should get data, and none of them has. */
    static boolean lackData(List<Group> groups) {
        List<Group> readers =
                groups.stream().filter(group -> group.proof == Proof.DATA).toList();
        return !readers.isEmpty() && readers.stream().noneMatch(Group::hasData);
    }

    private synchronized boolean hasData() {
        return withData > 0;
    }

    /** Returns the results that are neither right nor a refusal, with their counts. */
    synchronized Map<String, Integer> wrongResults() {
        Map<String, Integer> wrong = new TreeMap<>(results);
        wrong.keySet()
                .removeIf(result -> expected.matcher(result).matches()
                        || REFUSAL.matcher(result).matches());
        return wrong;
    }

    @Override
    public synchronized String toString() {
        return "%-7s %-26s %4d connections %5d requests %6.1f MB sent %7.1f MB read %4d with data %4d open %s"
                .formatted(
                        request.api(),
                        name,
                        openMax,
                        started,
                        sentBytes / 1e6,
                        receivedBytes / 1e6,
                        withData,
                        started - ended,
                        results);
    }
}
