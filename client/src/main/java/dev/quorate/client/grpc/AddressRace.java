/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.grpc;

import io.grpc.ConnectivityState;
import io.grpc.ConnectivityStateInfo;
import io.grpc.EquivalentAddressGroup;
import io.grpc.LoadBalancer;
import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Connects to the first address of a host name that speaks HTTP/2. The attempts overlap, as in RFC 8305; grpc-java's
 * own policy would wait without end for a frozen member. Confined to the synchronization context of its channel.
 */
final class AddressRace extends LoadBalancer {
    private static final String POLICY = "quorate_address_race";
    private static final long STAGGER_MILLIS = 250;
    private static final Status LOST = Status.UNAVAILABLE.withDescription("the connection has ended");

    static {
        LoadBalancerRegistry.getDefaultRegistry().register(new Provider());
    }

    private final Helper helper;
    private final List<Subchannel> addresses = new ArrayList<>();
    private final Set<Subchannel> failed = new HashSet<>();
    private int started;
    private SynchronizationContext.@Nullable ScheduledHandle timer;
    private @Nullable Subchannel winner;

    private AddressRace(Helper helper) {
        this.helper = helper;
    }

    /** Returns the service config that selects this policy. The race begins at an index, modulo the addresses. */
    static Map<String, ?> startingAt(int first) {
        return Map.of("loadBalancingConfig", List.of(Map.of(POLICY, Map.of("first", String.valueOf(first)))));
    }

    @Override
    public Status acceptResolvedAddresses(ResolvedAddresses resolved) {
        if (addresses.isEmpty()) { // each new connection has a new channel, which resolves the name again
            for (EquivalentAddressGroup group : resolved.getAddresses()) {
                for (SocketAddress address : group.getAddresses()) {
                    Subchannel each = helper.createSubchannel(CreateSubchannelArgs.newBuilder()
                            .setAddresses(new EquivalentAddressGroup(address, group.getAttributes()))
                            .build());
                    each.start(state -> onState(each, state));
                    addresses.add(each);
                }
            }
            if (resolved.getLoadBalancingPolicyConfig() instanceof Integer first) {
                Collections.rotate(addresses, -first);
            }
            publish(ConnectivityState.CONNECTING, PickResult.withNoResult());
            startNext();
        }
        return Status.OK;
    }

    private void startNext() {
        stopTimer();
        if (started < addresses.size()) {
            addresses.get(started++).requestConnection();
            timer = helper.getSynchronizationContext()
                    .schedule(
                            this::startNext,
                            STAGGER_MILLIS,
                            TimeUnit.MILLISECONDS,
                            helper.getScheduledExecutorService());
        }
    }

    private void stopTimer() {
        if (timer != null) {
            timer.cancel();
        }
    }

    private void onState(Subchannel address, ConnectivityStateInfo info) {
        ConnectivityState state = info.getState();
        if (winner == null && state == ConnectivityState.READY) {
            winner = address;
            stopTimer();
            addresses.stream().filter(each -> !each.equals(address)).forEach(Subchannel::shutdown);
            publish(state, PickResult.withSubchannel(address));
        } else if (address.equals(winner)) { // a call that begins now stays unsent, and is repeated on a new channel
            publish(ConnectivityState.IDLE, PickResult.withError(LOST));
        } else if (winner == null && state == ConnectivityState.TRANSIENT_FAILURE && failed.add(address)) {
            startNext();
            if (failed.size() == addresses.size()) {
                publish(state, PickResult.withError(info.getStatus()));
            }
        }
    }

    private void publish(ConnectivityState state, PickResult result) {
        helper.updateBalancingState(state, new FixedResultPicker(result));
    }

    @Override
    public void handleNameResolutionError(Status error) {
        if (addresses.isEmpty()) {
            publish(ConnectivityState.TRANSIENT_FAILURE, PickResult.withError(error));
        }
    }

    @Override
    public void shutdown() {
        started = addresses.size();
        stopTimer();
        addresses.forEach(Subchannel::shutdown);
    }

    private static final class Provider extends LoadBalancerProvider {
        @Override
        public boolean isAvailable() {
            return true;
        }

        @Override
        public int getPriority() {
            return 5; // grpc-java's default
        }

        @Override
        public String getPolicyName() {
            return POLICY;
        }

        @Override
        public NameResolver.ConfigOrError parseLoadBalancingPolicyConfig(Map<String, ?> config) {
            return NameResolver.ConfigOrError.fromConfig(Integer.valueOf(String.valueOf(config.get("first"))));
        }

        @Override
        public LoadBalancer newLoadBalancer(Helper helper) {
            return new AddressRace(helper);
        }
    }
}
