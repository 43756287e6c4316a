/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.seed.Tally;
import dev.quorate.recipe.Receipt;
import java.util.ArrayList;
import java.util.List;

/**
 * Rules for the writes with a receipt, in all applications. A request is a receipt key, which several calls may use.
 * Each write stores the number of its call, a space, and its branch or the new count.
 */
final class OnceWrites {
    static final Bytes BRANCH = Bytes.utf8("counted-branch");
    static final Bytes COUNT = Bytes.utf8("counted-total");

    /** One call of {@code commitOnce} or {@code update}. */
    static final class Call {
        final int number;
        final boolean isUpdate;
        final Bytes receipt;
        private boolean applied;
        private boolean settled;

        private Call(int number, int request) {
            this.number = number;
            isUpdate = request % 2 == 0;
            receipt = Bytes.utf8("counted-receipt/" + request);
        }

        Bytes value(Object content) {
            return Bytes.utf8(number + " " + content);
        }
    }

    private final ServerWorld world;
    private final Tally<RecipeEvent> tally;
    private final List<Call> calls = new ArrayList<>();
    private int requests;
    private long count;
    private long checkedRevision = 1;

    OnceWrites(ServerWorld world, Tally<RecipeEvent> tally) {
        this.world = world;
        this.tally = tally;
    }

    /** Returns a call for a new request, or for a recent one, whose receipt may have expired. */
    Call newCall() {
        Call call = new Call(calls.size(), world.dice(2) == 0 ? ++requests : requests - world.dice(2));
        calls.add(call);
        return call;
    }

    static String content(Bytes value) {
        return value.toUtf8().split(" ", 2)[1];
    }

    private Call writer(KeyValue write) {
        return calls.get(Integer.parseInt(write.value().toUtf8().split(" ", 2)[0]));
    }

    /** Checks the new revisions, after each event. */
    void check() {
        while (checkedRevision < world.revisions().last()) {
            writesAt(++checkedRevision).forEach(this::checkWrite);
        }
    }

    private List<KeyValue> writesAt(long revision) {
        return world.revisions().at(revision).stream()
                .map(Revisions.Row::kv)
                .filter(kv -> kv.key().equals(BRANCH) || kv.key().equals(COUNT))
                .toList();
    }

    private void checkWrite(KeyValue write) {
        Call call = writer(write);
        Revisions.Row receipt = world.revisions().at(call.receipt, write.modRevision() - 1);
        ServerRules rules = world.rules();
        rules.require(!call.applied, "a call with a receipt writes at most once", write);
        rules.require(!call.settled, "a call writes nothing after it has reported its outcome", write);
        rules.require(receipt == null || receipt.tombstone(), "a live receipt prevents a second write", write);
        call.applied = true;
        if (call.isUpdate) {
            rules.require(write.value().equals(call.value(++count)), "the count is exact", write, count);
        }
        if (receipt != null) {
            tally.count(RecipeEvent.RECEIPT_EXPIRED);
        }
    }

    void returned(Application app, Call call, Receipt.Outcome outcome) {
        check();
        call.settled = true;
        List<KeyValue> writes = writesAt(outcome.revision());
        Revisions.Row receipt = world.revisions().at(call.receipt, outcome.revision());
        app.require(
                writes.size() == 1 && receipt != null && receipt.main() == outcome.revision(),
                "a call returns the revision of the write and its receipt",
                outcome);
        for (KeyValue write : writes) {
            Bytes reported = call.isUpdate ? outcome.value() : writer(write).value(outcome.succeeded());
            app.require(write.value().equals(reported), "a call returns the first branch or value", outcome, write);
        }
        if (outcome.responses().isEmpty()) {
            tally.count(call.applied ? RecipeEvent.OWN_RECEIPT_FOUND : RecipeEvent.EARLIER_RECEIPT_FOUND);
        }
    }

    void failed(Application app, Call call, boolean unknown) {
        check();
        call.settled = !unknown;
        app.require(unknown || !call.applied, "a call that fails for certain has written nothing", call.number);
        if (unknown) {
            tally.count(RecipeEvent.OUTCOME_UNKNOWN);
        }
    }
}
