/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The holds that a write needs: those of {@link Quorate#fencedBy}, and the claims of the keys that it puts. */
record Fence(List<Hold> holds) {
    static final Fence NONE = new Fence(List.of());

    Fence and(Stream<? extends Hold> more) {
        return new Fence(Stream.concat(holds.stream(), more)
                .map(hold -> hold instanceof LentHold(Hold lent) ? lent : hold)
                .distinct()
                .toList());
    }

    boolean isEmpty() {
        return holds.isEmpty();
    }

    boolean isHeld() {
        return holds.stream().allMatch(Hold::isHeld);
    }

    List<Compare> guards() {
        return holds.stream().map(Hold::guard).toList();
    }

    /** Returns the transaction {@code if guards then operations}. */
    TxnRequest around(List<RequestOp> operations) {
        return new TxnRequest(holds.stream().map(Fence::condition).toList(), operations, List.of());
    }

    /** Returns the guard, or a false condition once the hold is lost: its key may outlast that. */
    private static Compare condition(Hold hold) {
        Compare guard = hold.guard();
        return hold.isHeld()
                ? guard
                : new Compare(CompareTarget.MOD, CompareResult.EQUAL, guard.range(), -1, guard.value());
    }

    /** Makes a call that writes. If this thread's task has one of the holds, its stop spares the whole call. */
    <T> T spare(Supplier<T> call) {
        return isEmpty() ? call.get() : TaskThread.write(new TxnRequest(guards(), List.of(), List.of()), call);
    }

    /** Returns the failure of a write that this has prevented. A single hold is lost from now on. */
    HoldLostException loss() {
        if (holds.size() == 1 && holds.getFirst() instanceof ClaimHold hold) {
            hold.guardFailed();
        }
        String names = holds.stream().map(Object::toString).collect(Collectors.joining(" or "));
        return new HoldLostException(names + " is lost or closed, so nothing was written");
    }
}
