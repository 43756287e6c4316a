/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.Txn;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.recipe.Receipt;
import dev.quorate.recipe.Transients;
import dev.quorate.recipe.Turns;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One call of {@code commitOnce}, or of {@code update} with a receipt. Its TTL is shorter than many faults. */
final class OnceUse implements Use {
    private final Application app;
    private final OnceWrites writes;
    private final OnceWrites.Call call;
    private final Receipt receipt;
    private boolean ended;

    OnceUse(Application app, OnceWrites writes) {
        this.app = app;
        this.writes = writes;
        call = writes.newCall();
        receipt = new Receipt(
                app.services,
                app.process,
                new Turns(app.process).place(),
                call.receipt,
                1L + app.world.dice(3),
                failure -> Transients.mayPass(failure, true));
        app.channels.forEach(channel -> channel.loseResponses(app.world.dice(3)));
        if (app.world.dice(4) == 0) {
            app.process.after(app.world.dice(300), this::close); // a timeout or an interrupt
        }
        app.when(
                call.isUpdate ? receipt.read(OnceWrites.COUNT, OnceWrites.COUNT) : receipt.commit(transaction()),
                this::onAnswer);
    }

    /** Each execution changes the condition, so a second copy would take the other branch. */
    private TxnRequest transaction() {
        String flag = "counted-flag";
        return new TxnRequest(
                List.of(Txn.absent(flag)),
                List.of(Txn.put(OnceWrites.BRANCH, call.value(true)), Txn.put(flag, "")),
                List.of(Txn.put(OnceWrites.BRANCH, call.value(false)), Txn.delete(flag)));
    }

    private void onAnswer(Receipt.Outcome outcome, @Nullable Throwable failure) {
        if (ended) {
            return;
        }
        if (failure != null) {
            app.require(
                    EtcdException.causeOf(failure) instanceof EtcdException known
                            && known.is(EtcdError.LEASE_NOT_FOUND),
                    "a call with a receipt retries until its lease expires",
                    failure);
            close();
        } else if (call.isUpdate && !outcome.succeeded()) {
            List<KeyValue> now = outcome.current();
            long count = now.isEmpty()
                    ? 0
                    : Long.parseLong(OnceWrites.content(now.get(0).value()));
            PutRequest put = Txn.put(OnceWrites.COUNT, call.value(count + 1));
            app.when(receipt.swap(put, now.isEmpty() ? 0 : now.get(0).modRevision(), put.key()), this::onAnswer);
        } else {
            ended = true;
            writes.returned(app, call, outcome);
            receipt.end();
        }
    }

    @Override
    public boolean hasRecovered() {
        return ended;
    }

    @Override
    public void close() {
        if (!ended) {
            ended = true;
            writes.failed(app, call, receipt.end());
        }
    }

    @Override
    public boolean isEnded() {
        return ended;
    }

    @Override
    public String toString() {
        return "call " + call.number + " with a receipt";
    }
}
