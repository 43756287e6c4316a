/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.memory;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import org.apiguardian.api.API;

/**
 * Reservation of one call in the share for responses. The transport opens it, and closes it when the response is
 * written or the call has ended. The code that builds the response therefore need not release anything. Thread-safe.
 *
 * <p>The first {@link #FREE_BYTES} are not counted, so a small response always passes. A reservation of up to
 * {@link MemoryShare#SMALL_BYTES} may fill the share. Larger ones may fill three quarters of it, and only half with
 * memory that merely saves time.
 */
@API(status = API.Status.INTERNAL)
public final class ResponseMemory implements AutoCloseable {
    /** Bytes that each call may use without the share. */
    public static final int FREE_BYTES = 4 << 10;

    /** Reservation of a caller that gets whole responses of any size. */
    public static final ResponseMemory UNLIMITED = new ResponseMemory(new MemoryShare(Long.MAX_VALUE));

    /** Reservation of a response that has no receiver. */
    public static final ResponseMemory DROPPED = new ResponseMemory(new MemoryShare(0));

    /** Limit of a reservation for {@link #tryUseSpare}. */
    private static final long SPARE_BYTES_MAX = 64 << 20;

    static {
        DROPPED.drop();
    }

    private final MemoryShare share;
    private long usedBytes;
    private long takenBytes; // from the share, for the used bytes
    private long reservedBytes; // from the share, until the reservation is closed
    private long creditBytes = FREE_BYTES; // reserved or free, and only for tryUse
    private boolean closed;
    private volatile boolean required;
    private volatile boolean dropped;

    /** Opens a reservation. */
    public ResponseMemory(MemoryShare share) {
        this.share = share;
    }

    /** Returns whether responses must fit the share. */
    public boolean isLimited() {
        return share.limitBytes() != Long.MAX_VALUE;
    }

    /** Returns the size of the whole share. */
    public long shareBytes() {
        return share.limitBytes();
    }

    /** Returns whether other calls may lack memory, because more than half of the share is in use. */
    public boolean isShareNeeded() {
        return share.usedBytes() > share.limitBytes() / 2;
    }

    /** Counts memory without which the call fails, and returns whether there is room for it. */
    public boolean tryUse(long bytes) {
        return !isLimited() || tryUseCredit(bytes) || tryUse(bytes, largeCeiling(), Long.MAX_VALUE);
    }

    private long largeCeiling() {
        return share.limitBytes() / 4 * 3;
    }

    private synchronized boolean tryUseCredit(long bytes) {
        if (bytes > creditBytes) {
            return false;
        }
        creditBytes -= bytes;
        return true;
    }

    /** Counts memory that the call can do without, and returns whether there is room for it. */
    public boolean tryUseSpare(long bytes) {
        return !isLimited() || tryUse(bytes, share.limitBytes() / 2, SPARE_BYTES_MAX);
    }

    private synchronized boolean tryUse(long bytes, long ceilingBytes, long reservationBytesMax) {
        long total = usedBytes + bytes;
        long missing = total - FREE_BYTES - takenBytes;
        if (closed || total > reservationBytesMax) {
            return false;
        }
        if (missing > 0) {
            if (!share.tryTake(missing, total <= MemoryShare.SMALL_BYTES ? share.limitBytes() : ceilingBytes)) {
                return false;
            }
            takenBytes += missing;
        }
        usedBytes = total;
        return true;
    }

    /** Sets bytes aside for later calls of {@link #tryUse}, and returns whether there is room for them. */
    public synchronized boolean tryReserve(long bytes) {
        if (bytes <= FREE_BYTES) {
            return true;
        }
        if (closed || !share.tryTake(bytes, bytes <= MemoryShare.SMALL_BYTES ? share.limitBytes() : largeCeiling())) {
            return false;
        }
        reservedBytes += bytes;
        creditBytes += bytes;
        return true;
    }

    /**
     * Raises the reservation to the size of a response that is already built. The response may be larger than the
     * share, as long as the share has room before, or the response is required.
     *
     * @return false if the response must be refused
     */
    public synchronized boolean tryCover(long responseBytes) {
        long uncounted = responseBytes - usedBytes - reservedBytes;
        if (uncounted <= FREE_BYTES || tryUse(uncounted, largeCeiling(), Long.MAX_VALUE)) {
            return true;
        }
        if (closed || (isShareNeeded() && !required)) {
            return false;
        }
        share.take(uncounted);
        takenBytes += uncounted;
        usedBytes += uncounted;
        return true;
    }

    /** Makes {@link #tryCover} succeed, because the request changes keys and can no longer be refused. */
    public void require() {
        required = true;
    }

    /** Returns used bytes to the share. */
    public void release(long bytes) {
        if (isLimited()) {
            releaseLimited(bytes);
        }
    }

    private synchronized void releaseLimited(long bytes) {
        usedBytes = Math.max(0, usedBytes - bytes);
        long surplus = takenBytes - Math.max(0, usedBytes - FREE_BYTES);
        if (surplus > 0) {
            share.release(surplus);
            takenBytes -= surplus;
        }
    }

    /** Gives up the response of a change. The change is still applied, but its response is incomplete. */
    public void drop() {
        dropped = true;
    }

    /** Returns the error for the client of a dropped response. */
    public static EtcdException droppedFailure() {
        return new EtcdException(
                StatusCode.RESOURCE_EXHAUSTED,
                "etcdserver: the request was executed, but no memory is left for its response");
    }

    /** Returns whether the response will not be sent, so that no key needs to be read for it. */
    public boolean isDropped() {
        return dropped;
    }

    /** Returns all bytes to the share, and refuses further ones. */
    @Override
    public synchronized void close() {
        closed = true;
        dropped = true;
        if (takenBytes + reservedBytes > 0) {
            share.release(takenBytes + reservedBytes);
        }
        takenBytes = 0;
        reservedBytes = 0;
    }
}
