/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Calls that are repeated until the cluster has answered. */
final class Calls {
    private Calls() {}

    static <T> T read(String what, Supplier<CompletableFuture<T>> call) {
        return Waits.until(what, () -> Optional.of(Waits.result(call.get())));
    }

    /** Makes a change. The given errors mean that it is made already, perhaps by an attempt that seemed to fail. */
    static void ensure(String what, Supplier<CompletableFuture<?>> change, EtcdError... done) {
        try {
            Waits.until(what, () -> {
                Waits.result(change.get());
                return Optional.of(true);
            });
        } catch (EtcdException e) {
            if (Stream.of(done).noneMatch(e::is)) {
                throw e;
            }
        }
    }
}
