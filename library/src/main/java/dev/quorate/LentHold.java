/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** The hold of a reentrant lock, which only the lock may close. */
record LentHold(Hold hold) implements Hold {
    @Override
    public long token() {
        return hold.token();
    }

    @Override
    public Compare guard() {
        return hold.guard();
    }

    @Override
    public boolean isHeld() {
        return hold.isHeld();
    }

    @Override
    public CompletionStage<Void> lost() {
        return hold.lost();
    }

    @Override
    public void publish(Bytes value) {
        hold.publish(value);
    }

    @Override
    public Hold expireAfter(Duration time) {
        hold.expireAfter(Arguments.positive(time, "maximum hold time"));
        return this;
    }

    @Override
    public void close() {
        throw new IllegalStateException(hold + " belongs to a reentrant lock; call its unlock instead");
    }

    @Override
    public String toString() {
        return hold.toString();
    }
}
