/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Member;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.corruption.InitialCheck;
import dev.quorate.member.corruption.MemberHashes;
import dev.quorate.member.corruption.PeerHash;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransportProvider;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.schema.HashRecord;
import dev.quorate.server.boot.BootException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** The network of a starting member, which calls its peers by URL. Thread-safe. */
final class RemoteMembers implements PeerSurvey.Network {
    private static final Logger LOG = Logs.of(RemoteMembers.class);

    private final @Nullable PeerTransportProvider provider;
    private final @Nullable PeerTls tls;
    private final PeerSockets sockets;
    private final long requestNanos;
    private final StartWaits waits;

    /**
     * @param provider sends the requests; null if there is no transport, then every query fails
     * @param tls certificates for {@code https} URLs; null for none
     * @param requestNanos timeout for members that are known to run
     * @param waits can end the queries
     */
    RemoteMembers(
            @Nullable PeerTransportProvider provider,
            @Nullable PeerTls tls,
            PeerSockets sockets,
            long requestNanos,
            StartWaits waits) {
        this.waits = waits;
        this.provider = provider;
        this.tls = tls;
        this.sockets = sockets;
        this.requestNanos = requestNanos;
    }

    @Override
    public CompletableFuture<Answer> ask(String url, String name, Bytes request, long timeoutNanos) {
        if (provider == null) {
            return CompletableFuture.failedFuture(new BootException("no peer transport is on the class path"));
        }
        return provider.ask(url, name, request, tls, sockets, timeoutNanos).toCompletableFuture();
    }

    /** Like {@code join}, but an interrupt ends the wait and the call. */
    @Override
    public <T> T await(CompletableFuture<T> call) {
        try {
            return waits.await(() -> {
                try {
                    return call.get();
                } catch (ExecutionException e) {
                    throw new CompletionException(e.getCause());
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new BootException("the start of the member was interrupted", e);
                }
            });
        } finally {
            call.cancel(false);
        }
    }

    /**
     * Asks a member for the hash of its keys. Never fails.
     *
     * @param clusterId id of the cluster to which the member must belong
     */
    PeerHash hash(Member member, long clusterId, long revision) {
        String problem = "it has no peer URL";
        for (String url : member.peerUrls()) {
            try {
                Answer answer =
                        await(ask(url, PeerCallNames.HASH_KV, HashRecord.encodeRequest(revision), requestNanos));
                return answer.clusterId() == clusterId
                        ? PeerHash.decode(member.id(), member.peerUrls(), answer.body())
                        : PeerHash.failed(member.id(), member.peerUrls(), "cluster ID mismatch");
            } catch (CompletionException e) {
                problem = FailureText.of(EtcdException.causeOf(e));
                LOG.atWarn()
                        .addKeyValue("requested-revision", revision)
                        .addKeyValue("remote-peer-endpoint", url)
                        .addKeyValue("error", problem)
                        .log("failed hash kv request");
            }
        }
        return PeerHash.failed(member.id(), member.peerUrls(), problem);
    }

    /**
     * Compares the keys of a restarting member with those of the running members.
     *
     * @throws BootException if they differ
     */
    void checkHashes(StoredMember stored, dev.quorate.member.app.Member restored) {
        RestoredHashes hashes = new RestoredHashes(stored, restored);
        if (!new InitialCheck(hashes).run().join()) {
            throw new BootException(
                    Long.toHexString(hashes.memberId()) + " found data inconsistency with peers"); // same text as etcd
        }
    }

    /** Hashes of the keys of all members, before this one has joined them. Blocks. */
    private final class RestoredHashes implements MemberHashes {
        private final ClusterBootstrap.Identity identity;
        private final List<Member> peers;
        private final dev.quorate.member.app.Member restored;

        RestoredHashes(StoredMember stored, dev.quorate.member.app.Member restored) {
            this.identity = stored.identity();
            this.peers = stored.initialPeers(Membership.restore(stored.engine()).members());
            this.restored = restored;
        }

        @Override
        public long memberId() {
            return identity.memberId();
        }

        @Override
        public CompletableFuture<HashRecord> own() {
            return CompletableFuture.completedFuture(restored.hashKeys());
        }

        @Override
        public boolean hasKeysAt(long revision) {
            return restored.state().store().hasKeysAt(revision);
        }

        @Override
        public CompletableFuture<List<PeerHash>> ofPeers(long revision) {
            return CompletableFuture.completedFuture(peers.stream()
                    .map(peer -> hash(peer, identity.clusterId(), revision))
                    .toList());
        }
    }
}
