/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The keys that one client holds or has registered, with the prefixes of their namespaces. Thread-safe. */
final class OwnKeys {
    private final Map<Bytes, List<Owner>> owners = new ConcurrentHashMap<>(); // the latest last

    sealed interface Owner permits ClaimHold, RegisteredKey {
        long lease();

        /** Called when the store lacks that lease. Returns when there is a new one, or throws. */
        void awaitLeaseAfter(long ended, long deadlineNanos);
    }

    void add(Bytes storedKey, Owner owner, CompletionStage<?> until) {
        owners.merge(
                storedKey,
                List.of(owner),
                (earlier, own) -> Stream.concat(earlier.stream(), own.stream()).toList());
        var _ = until.whenComplete((_, _) -> owners.computeIfPresent(
                storedKey,
                (_, same) -> same.size() == 1
                        ? null
                        : same.stream().filter(other -> other != owner).toList()));
    }

    boolean isEmpty() {
        return owners.isEmpty();
    }

    /**
     * Returns the latest owner whose lease a put keeps. Without one, returns the latest hold, which it must not
     * outlast.
     */
    @Nullable
    Owner of(Bytes storedKey, PutRequest put) {
        List<Owner> all = owners.getOrDefault(storedKey, List.of()).reversed();
        for (Owner owner : all) {
            boolean foreign =
                    put.ignoreLease() && all.size() > 1 && owner instanceof RegisteredKey key && key.standsBy();
            if (put.lease() == 0 ? !foreign : put.lease() == owner.lease()) {
                return owner;
            }
        }
        return all.isEmpty() || all.getFirst() instanceof RegisteredKey ? null : all.getFirst();
    }
}
