/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * Request to read a range of keys. Immutable.
 *
 * @param limit maximum number of keys; 0 or less for no limit
 * @param revision revision to read at; 0 or less for the current one
 * @param sortOrder direction of the order
 * @param sortTarget property to sort by
 * @param serializable whether the member may answer from its own, possibly stale state
 * @param keysOnly whether to omit values
 * @param countOnly whether to return only the number of keys
 * @param minModRevision minimum mod revision; 0 for no bound
 * @param maxModRevision maximum mod revision; 0 for no bound
 * @param minCreateRevision minimum create revision; 0 for no bound
 * @param maxCreateRevision maximum create revision; 0 for no bound
 */
@API(status = API.Status.STABLE)
// More than seven components: fields of the etcd message; has a builder
public record RangeRequest(
        KeyRange range,
        long limit,
        long revision,
        SortOrder sortOrder,
        SortTarget sortTarget,
        boolean serializable,
        boolean keysOnly,
        boolean countOnly,
        long minModRevision,
        long maxModRevision,
        long minCreateRevision,
        long maxCreateRevision)
        implements RequestOp {

    /**
     * Returns a linearizable request for the current state of a range, in key order and without a limit.
     *
     * @param range keys to read
     */
    public static RangeRequest of(KeyRange range) {
        return builder(range).build();
    }

    /** Returns a linearizable request for the current state of one key. */
    public static RangeRequest of(Bytes key) {
        return of(KeyRange.single(key));
    }

    /**
     * Returns a builder.
     *
     * @param range keys to read
     * @return a builder without options
     */
    public static Builder builder(KeyRange range) {
        return new Builder(range);
    }

    /** Returns a builder with the values of this request. */
    public Builder toBuilder() {
        return new Builder(range)
                .limit(limit)
                .revision(revision)
                .sort(sortTarget, sortOrder)
                .serializable(serializable)
                .keysOnly(keysOnly)
                .countOnly(countOnly)
                .modRevisions(minModRevision, maxModRevision)
                .createRevisions(minCreateRevision, maxCreateRevision);
    }

    /** Builder of a request. Not thread-safe. */
    public static final class Builder {
        private final KeyRange range;
        private long limit;
        private long revision;
        private SortOrder sortOrder = SortOrder.NONE;
        private SortTarget sortTarget = SortTarget.KEY;
        private boolean serializable;
        private boolean keysOnly;
        private boolean countOnly;
        private long minModRevision;
        private long maxModRevision;
        private long minCreateRevision;
        private long maxCreateRevision;

        private Builder(KeyRange range) {
            this.range = range;
        }

        /**
         * Sets the maximum number of keys.
         *
         * @param value the number; 0 for no limit
         */
        public Builder limit(long value) {
            limit = value;
            return this;
        }

        /**
         * Sets the revision to read at.
         *
         * @param value the revision; 0 for the current one
         */
        public Builder revision(long value) {
            revision = value;
            return this;
        }

        /**
         * Sets whether the member may answer from its own, possibly stale state.
         *
         * @param value true for a serializable read, false for a linearizable one
         */
        public Builder serializable(boolean value) {
            serializable = value;
            return this;
        }

        /**
         * Sets whether values are omitted.
         *
         * @param value true to omit them
         */
        public Builder keysOnly(boolean value) {
            keysOnly = value;
            return this;
        }

        /**
         * Sets whether only the number of keys is returned.
         *
         * @param value true to return no keys
         */
        public Builder countOnly(boolean value) {
            countOnly = value;
            return this;
        }

        /**
         * Sets the sort order.
         *
         * @param target property to sort by
         * @param order direction
         */
        public Builder sort(SortTarget target, SortOrder order) {
            sortTarget = target;
            sortOrder = order;
            return this;
        }

        /**
         * Sets bounds of the mod revision, both inclusive.
         *
         * @param min minimum; 0 for no bound
         * @param max maximum; 0 for no bound
         */
        public Builder modRevisions(long min, long max) {
            minModRevision = min;
            maxModRevision = max;
            return this;
        }

        /**
         * Sets bounds of the create revision, both inclusive.
         *
         * @param min minimum; 0 for no bound
         * @param max maximum; 0 for no bound
         */
        public Builder createRevisions(long min, long max) {
            minCreateRevision = min;
            maxCreateRevision = max;
            return this;
        }

        /** Builds the request. */
        public RangeRequest build() {
            return new RangeRequest(
                    range,
                    limit,
                    revision,
                    sortOrder,
                    sortTarget,
                    serializable,
                    keysOnly,
                    countOnly,
                    minModRevision,
                    maxModRevision,
                    minCreateRevision,
                    maxCreateRevision);
        }
    }
}
