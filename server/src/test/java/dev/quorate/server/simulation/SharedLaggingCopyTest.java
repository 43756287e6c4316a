/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.seed.TestSeed;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls that wait until their instance has caught up, by a user who may have just lost the permission. */
@Tag("simulation")
@Tag("slow")
final class SharedLaggingCopyTest {
    private static final Bytes KEY = Bytes.utf8("k-watched");
    private static final WatchCreateRequest WATCH = WatchCreateRequest.of(KeyRange.single(KEY));

    private final SharedSimulation world = new SharedEpisodes(TestSeed.VALUE).world;
    private SharedInstance lagging;
    private Auth elsewhere;
    private Services ops;

    @BeforeEach
    void logIn() {
        world.pauseMillis = 400;
        SharedLogins logins = new SharedLogins(world);
        logins.enable(false);
        lagging = world.instances.get(0);
        elsewhere = world.instances.get(1).services().auth();
        world.get(elsewhere.userAdd(AuthUserAddRequest.of("ops", "password")));
        world.get(elsewhere.userGrantRole("ops", "root"));
        Caller caller = logins.logIn("ops");
        world.pass(2 * SECOND);
        ops = lagging.services().asStream(Caller.client(caller.token(), "", "ops:1"));
    }

    private void revokeUnnoticed() {
        lagging.freeze(20 * SECOND);
        world.get(elsewhere.userRevokeRole("ops", "root"));
        lagging.freeze(0);
    }

    private List<WatchResponse> responses(WatchStream stream) {
        world.pass(2 * SECOND);
        lagging.member.dispatchWatchEvents();
        return Stream.generate(stream::poll).takeWhile(Objects::nonNull).toList();
    }

    @Test
    void aSnapshotNeedsThePermissionInTheStateThatItContains() {
        world.get(ops.maintenance().snapshot()).close();
        revokeUnnoticed();
        CompletableFuture<?> snapshot = ops.maintenance().snapshot().thenAccept(SnapshotStream::close);
        assertThat(world.failsWith(EtcdError.PERMISSION_DENIED, snapshot)).isTrue();
    }

    @Test
    void aWatchNeedsThePermissionInTheStateAtWhichItStarts() {
        revokeUnnoticed();
        try (WatchStream stream = ops.watches().open(() -> {})) {
            stream.create(WATCH);
            assertThat(responses(stream))
                    .singleElement()
                    .matches(refusal -> refusal.cancelReason().contains("permission denied"));
        }
    }

    @Test
    void aDelegateCatchesUpForTheWatchesOfV2() {
        lagging.freeze(20 * SECOND);
        long written = world.get(world.instances.get(1).services().kv().put(PutRequest.of(KEY, Bytes.EMPTY)))
                .header()
                .revision();
        lagging.freeze(0);
        Delegate delegate = ((Delegate.Source) lagging.services()).delegateOf(Caller.embedded("root"));
        long seen = world.get(delegate.whenCurrent(() ->
                CompletableFuture.completedFuture(lagging.member.state().store().revision())));
        assertThat(seen).isGreaterThanOrEqualTo(written);
    }

    @Test
    void aStreamThatClosesWhileItWaitsKeepsNoWatcherAndHoldsNoWrite() {
        try (WatchStream stream = ops.watches().open(() -> {})) {
            stream.create(WATCH);
        }
        world.get(ops.kv().put(PutRequest.of(KEY, Bytes.EMPTY)));
        assertThat(lagging.member.watches().usage(1))
                .noneMatch(usage -> usage.caller().address().equals("ops:1"));
    }

    @Test
    void manyWaitingWatchersStartInOrderAndBeforeTheNextWrite() {
        try (WatchStream stream = ops.watches().open(() -> {})) {
            stream.create(WATCH);
            for (int count = 1; count < 1900; count++) {
                stream.create(WatchCreateRequest.of(KeyRange.single(Bytes.utf8("k-other"))));
            }
            world.get(ops.kv().put(PutRequest.of(KEY, Bytes.EMPTY)));
            assertThat(responses(stream).stream().map(WatchResponse::watchId))
                    .containsExactlyElementsOf(LongStream.concat(LongStream.range(0, 1900), LongStream.of(0))
                            .boxed()
                            .toList());
        }
    }
}
