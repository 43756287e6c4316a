/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import org.apiguardian.api.API;

/**
 * Settings of a member of a Raft group. Immutable.
 *
 * <p>Source: etcd-io/raft v3.7.0, {@code Config}.
 *
 * @param nodeId id of this member, unsigned
 * @param electionTicks election timeout in ticks; greater than {@code heartbeatTicks}
 * @param heartbeatTicks ticks between two heartbeats
 * @param messageBytesMax limit of the encoded entries in an append, which always carries at least one
 * @param applyBytesMax limit of the encoded entries that were handed out for applying and are not acknowledged
 * @param uncommittedBytesMax limit of the payload that is not applied yet; proposals beyond it are dropped
 * @param inflightMessagesMax limit of unacknowledged appends per member
 * @param inflightBytesMax limit of the payload of unacknowledged appends per member, 0 for no limit
 * @param checkQuorum whether a leader steps down if no quorum has responded for an election timeout
 * @param preVote whether a candidate requests pre-votes before it enters a new term
 * @param leaseReads whether a leader confirms reads by its leader lease, without a quorum. Relies on bounded clock
 *     drift and requires {@code checkQuorum}
 * @param pairReads whether a leader answers a read index request at once if it forms a quorum with the requester. Does
 *     not rely on clocks. etcd always sends heartbeats first
 * @param validateConfChanges whether the leader rejects configuration changes that conflict with the current state
 * @param stepDownOnRemoval whether a leader steps down when it is removed from the voters
 * @param asyncStorage whether log and state machine are driven by messages, see {@link Ready}
 */
@API(status = API.Status.INTERNAL)
// More than seven components: created by a builder
public record RaftSettings(
        long nodeId,
        int electionTicks,
        int heartbeatTicks,
        long messageBytesMax,
        long applyBytesMax,
        long uncommittedBytesMax,
        int inflightMessagesMax,
        long inflightBytesMax,
        boolean checkQuorum,
        boolean preVote,
        boolean leaseReads,
        boolean pairReads,
        boolean validateConfChanges,
        boolean stepDownOnRemoval,
        boolean asyncStorage) {
    /** Validates the settings. */
    public RaftSettings {
        require(nodeId != 0 && nodeId != -1 && nodeId != -2, "cannot use 0 or a storage's id as id");
        require(heartbeatTicks > 0, "heartbeat tick must be greater than 0");
        require(electionTicks > heartbeatTicks, "election tick must be greater than heartbeat tick");
        require(inflightMessagesMax > 0, "max inflight messages must be greater than 0");
        require(
                inflightBytesMax == 0 || inflightBytesMax >= messageBytesMax,
                "max inflight bytes must be >= max message size");
        require(!leaseReads || checkQuorum, "CheckQuorum must be enabled when ReadOnlyOption is ReadOnlyLeaseBased");
    }

    private static void require(boolean holds, String message) {
        if (!holds) {
            throw new IllegalArgumentException(message);
        }
    }

    /**
     * Creates a builder. By default configuration changes are validated, all other options are off, and there are no
     * limits.
     *
     * @param nodeId id of this member
     */
    public static Builder of(long nodeId) {
        return new Builder(nodeId);
    }

    /** Builder of settings. Not thread-safe. */
    public static final class Builder {
        private final long nodeId;
        private int electionTicks = 10;
        private int heartbeatTicks = 1;
        private long messageBytesMax = EntrySizes.UNLIMITED;
        private long applyBytesMax = EntrySizes.UNLIMITED;
        private long uncommittedBytesMax = EntrySizes.UNLIMITED;
        private int inflightMessagesMax = Integer.MAX_VALUE;
        private long inflightBytesMax;
        private boolean checkQuorum;
        private boolean preVote;
        private boolean leaseReads;
        private boolean pairReads;
        private boolean validateConfChanges = true;
        private boolean stepDownOnRemoval;
        private boolean asyncStorage;

        private Builder(long nodeId) {
            this.nodeId = nodeId;
        }

        /** Sets {@link RaftSettings#electionTicks}. */
        public Builder electionTicks(int electionTicks) {
            this.electionTicks = electionTicks;
            return this;
        }

        /** Sets {@link RaftSettings#heartbeatTicks}. */
        public Builder heartbeatTicks(int heartbeatTicks) {
            this.heartbeatTicks = heartbeatTicks;
            return this;
        }

        /** Sets {@link RaftSettings#messageBytesMax}. */
        public Builder messageBytesMax(long messageBytesMax) {
            this.messageBytesMax = messageBytesMax;
            return this;
        }

        /** Sets {@link RaftSettings#applyBytesMax}. */
        public Builder applyBytesMax(long applyBytesMax) {
            this.applyBytesMax = applyBytesMax;
            return this;
        }

        /** Sets {@link RaftSettings#uncommittedBytesMax}. */
        public Builder uncommittedBytesMax(long uncommittedBytesMax) {
            this.uncommittedBytesMax = uncommittedBytesMax;
            return this;
        }

        /** Sets {@link RaftSettings#inflightMessagesMax}. */
        public Builder inflightMessagesMax(int inflightMessagesMax) {
            this.inflightMessagesMax = inflightMessagesMax;
            return this;
        }

        /** Sets {@link RaftSettings#inflightBytesMax}. */
        public Builder inflightBytesMax(long inflightBytesMax) {
            this.inflightBytesMax = inflightBytesMax;
            return this;
        }

        /** Sets {@link RaftSettings#checkQuorum}. */
        public Builder checkQuorum(boolean checkQuorum) {
            this.checkQuorum = checkQuorum;
            return this;
        }

        /** Sets {@link RaftSettings#preVote}. */
        public Builder preVote(boolean preVote) {
            this.preVote = preVote;
            return this;
        }

        /** Sets {@link RaftSettings#leaseReads}. */
        public Builder leaseReads(boolean leaseReads) {
            this.leaseReads = leaseReads;
            return this;
        }

        /** Sets {@link RaftSettings#pairReads}. */
        public Builder pairReads(boolean pairReads) {
            this.pairReads = pairReads;
            return this;
        }

        /** Sets {@link RaftSettings#validateConfChanges}. */
        public Builder validateConfChanges(boolean validateConfChanges) {
            this.validateConfChanges = validateConfChanges;
            return this;
        }

        /** Sets {@link RaftSettings#stepDownOnRemoval}. */
        public Builder stepDownOnRemoval(boolean stepDownOnRemoval) {
            this.stepDownOnRemoval = stepDownOnRemoval;
            return this;
        }

        /** Sets {@link RaftSettings#asyncStorage}. */
        public Builder asyncStorage(boolean asyncStorage) {
            this.asyncStorage = asyncStorage;
            return this;
        }

        /**
         * Creates the settings.
         *
         * @throws IllegalArgumentException if a value is invalid or contradicts another one
         */
        public RaftSettings build() {
            return new RaftSettings(
                    nodeId,
                    electionTicks,
                    heartbeatTicks,
                    messageBytesMax,
                    applyBytesMax,
                    uncommittedBytesMax,
                    inflightMessagesMax,
                    inflightBytesMax,
                    checkQuorum,
                    preVote,
                    leaseReads,
                    pairReads,
                    validateConfChanges,
                    stepDownOnRemoval,
                    asyncStorage);
        }
    }
}
