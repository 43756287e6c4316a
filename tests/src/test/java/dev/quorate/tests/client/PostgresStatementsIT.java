/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.log.postgres.TestPostgres;
import dev.quorate.log.postgres.TestPostgres.Database;
import dev.quorate.tests.client.CountedStore.Cost;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What instances send to PostgreSQL. Each limit allows for the timers, so a slow machine only loosens it. */
class PostgresStatementsIT {
    private static final int CALLS = 200;

    /** Statements per second and instance: ten polls while notifications seem lost, heartbeats and maintenance. */
    private static final int BACKGROUND = 12;

    /** Per second and writer, for rows that are not urgent. */
    private static final int LATE_HINTS = 25;

    @AutoClose
    private static final TestPostgres SERVER = CountedStore.startServer();

    @AutoClose
    private final CountedStore store = new CountedStore(SERVER);

    private Cost costOfCalls(CountedStore.Work call) throws InterruptedException {
        for (int i = 0; i < 40; i++) { // opens the connections, and lets the batches of spare leases grow
            call.run();
        }
        return store.costOf(() -> {
            for (int i = 0; i < CALLS; i++) {
                call.run();
            }
        });
    }

    @Test
    @Tag("extended")
    void takesAFreeLockWithTwoAppendsAndNoHintOfItsOwn() throws InterruptedException {
        List<Quorate> all = store.start(3);
        all.forEach(each -> each.watch("other/", changes -> {}));

        Cost cost = costOfCalls(() -> all.get(0).lock("free").close());

        assertThat(cost.appends()).as("%s", cost).isBetween(2L * CALLS, CALLS * 23 / 10 + cost.timers(3 * BACKGROUND));
        assertThat(cost.hints()).as("%s", cost).isLessThanOrEqualTo(cost.timers(LATE_HINTS + 3));
        assertThat(cost.sent() - cost.appends() - cost.hints())
                .as("queries of %s", cost)
                .isLessThanOrEqualTo(3 * cost.hints() + cost.timers(3 * BACKGROUND));
    }

    @Test
    @Tag("extended")
    void readsWithOneStatementThatRunsOneQuery() throws InterruptedException {
        Quorate instance = store.start(1).get(0);
        instance.put("key", "");

        Cost cost = costOfCalls(() -> assertThat(instance.get("key")).isPresent());

        assertThat(cost.sent()).as("%s", cost).isBetween((long) CALLS, CALLS + 10 + cost.timers(BACKGROUND));
        assertThat(cost.nested()).as("%s", cost).isBetween((long) CALLS, CALLS + 20 * (cost.sent() - CALLS + 1));
    }

    @Test
    @Tag("extended")
    void renewsALeaseWithoutWakingManyInstances() throws InterruptedException {
        int count = 8;
        Leases leases = store.start(count).get(1).services().leases();
        long id = get(leases.grant(new LeaseGrantRequest(600, 0))).id();

        Cost cost = costOfCalls(
                () -> assertThat(get(leases.keepAlive(id)).ttlSeconds()).isEqualTo(600));

        // The grant's hint may be late, and each instance may claim the chores after a stall of five seconds.
        assertThat(cost.hints()).as("%s", cost).isLessThanOrEqualTo(2 + cost.timers(2));
        assertThat(cost.sent())
                .as("%s", cost)
                .isBetween((long) CALLS, CALLS + count * cost.hints() + cost.timers(count * BACKGROUND));
    }

    @Test
    void showsOnlyRowNumbersToARoleThatListens() throws Exception {
        store.database.createStore(2);
        String channel = store.database.sql("SELECT 'quorate_' || id FROM quorate.store");
        Database guest = store.database.as(SERVER.createRole());
        List<String> payloads = new ArrayList<>();
        try (Connection connection = guest.connect();
                Statement statement = connection.createStatement()) {
            statement.execute("LISTEN " + channel);
            List<Quorate> all = store.start(2);
            all.get(0).watch("secret/", changes -> {});
            store.database.await("SELECT bool_or(position('secret/' IN data) > 0) FROM quorate.log");
            all.get(0).register("secret/service", "address");
            all.get(1).lock("secret/lock").close();
            long before = lastRow();
            all.get(1).put("secret/key", "value");

            Conditions.await("the last hint", () -> {
                payloads.addAll(TestPostgres.notifications(connection));
                assertThat(payloads).allMatch(payload -> payload.matches("[0-9]+"));
                return payloads.stream().anyMatch(row -> Long.parseLong(row) > before);
            });
        }
        long last = lastRow();
        assertThat(payloads).map(Long::parseLong).allMatch(row -> row >= 1 && row <= last);
        assertThatThrownBy(() -> guest.sql("TABLE quorate.log")).hasMessageContaining("permission denied");
    }

    private long lastRow() {
        return Long.parseLong(store.database.sql("SELECT max(n) FROM quorate.log"));
    }

    /** A hold has no watch in its first 20 ms. Many rounds end within that time, and slower ones must pass too. */
    @Test
    void reportsThatAnotherInstanceHasEndedAYoungHold() throws InterruptedException {
        List<Quorate> all = store.start(2);
        Quorate holder = all.get(0);
        for (int round = 0; round < 20; round++) {
            Hold hold = holder.lock("young" + round);
            KeyRange range = hold.guard().range();
            KeyValue key = readLocally(holder, range).get(0);
            if (round % 2 == 0) {
                assertThat(all.get(1).delete(key.key())).isTrue();
            } else {
                get(all.get(1).services().leases().revoke(key.lease()));
            }
            Conditions.await(
                    "the loss on the holder's instance",
                    () -> readLocally(holder, range).isEmpty());

            assertThatThrownBy(hold::close).as("round %d", round).isInstanceOf(HoldLostException.class);
        }
    }

    /** Sends no query, so the instance must learn of changes by itself. */
    private static List<KeyValue> readLocally(Quorate instance, KeyRange range) {
        RangeRequest request = RangeRequest.builder(range).serializable(true).build();
        return get(instance.services().kv().range(request)).kvs();
    }
}
