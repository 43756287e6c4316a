/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import static dev.quorate.member.app.TestMember.get;
import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.member.app.TestMember;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Threads on which requests run: short reads on the thread of the caller, which may be an event loop; long reads and
 * maintenance on pools.
 */
class KvServiceTest {
    private static final Bytes KEY = Bytes.utf8("a");
    private static final Compare OF_KEY = Compare.value(KEY, CompareResult.EQUAL, KEY);
    private static final Compare OF_RANGE =
            new Compare(CompareTarget.VALUE, CompareResult.EQUAL, new KeyRange(KEY, KeyRange.FROM_KEY), 0, KEY);

    private final TestMember test = new TestMember(voter(1));

    @BeforeEach
    void lead() {
        test.log.lead(1);
    }

    @AfterEach
    void stop() {
        test.close();
    }

    @Test
    void runsShortTransactionsOnTheCallingThread() {
        assertThat(pooledTasksOf(List.of(OF_KEY), RangeRequest.of(KEY))).isZero();
    }

    @Test
    void runsTransactionsWithRangeComparesOnThePool() {
        assertThat(pooledTasksOf(List.of(OF_RANGE))).isOne();
        assertThat(pooledTasksOf(List.of(OF_KEY, OF_RANGE), RangeRequest.of(KEY)))
                .isOne();
    }

    @Test
    void runsRangesOfFewLargeValuesOnThePool() {
        KeyRange all = new KeyRange(KEY, KeyRange.FROM_KEY);
        putThreeKeys(1_000);
        assertThat(pooledTasksOf(List.of(), RangeRequest.builder(all).build())).isZero();

        putThreeKeys(1_000_000);
        assertThat(pooledTasksOf(List.of(), RangeRequest.builder(all).build())).isOne();
        assertThat(pooledTasksOf(List.of(), RangeRequest.builder(all).limit(2).build()))
                .isOne();
        assertThat(pooledTasksOf(List.of(), RangeRequest.builder(all).limit(1).build()))
                .isZero();
        assertThat(pooledTasksOf(List.of(), RangeRequest.of(KEY))).isZero();
    }

    private void putThreeKeys(int valueBytes) {
        for (String key : List.of("a", "b", "c")) {
            get(test.services().kv().put(PutRequest.of(Bytes.utf8(key), Bytes.wrap(new byte[valueBytes]))));
        }
    }

    /**
     * A slow disk would otherwise block the timer thread, which completes the compaction, and with it leases and
     * alarms.
     */
    @Test
    void flushesOnThePoolAfterAPhysicalCompaction() {
        Kv kv = test.services().kv();
        get(kv.put(PutRequest.of(KEY, KEY)));
        get(kv.put(PutRequest.of(KEY, KEY)));
        get(kv.compact(new CompactionRequest(3, true)));
        assertThat(test.flushesOnPool).containsExactly(true);
        assertThat(poolsOfRequests()).endsWith("maintenance");
    }

    /**
     * Each of the many scans would otherwise wait for the hashes and defragmentations that were requested before it.
     */
    @Test
    void keepsTheScansOfACompactionOffThePoolForMaintenance() {
        Kv kv = test.services().kv();
        get(kv.put(PutRequest.of(KEY, KEY)));
        get(kv.compact(new CompactionRequest(2, true)));
        assertThat(test.pooled).contains("compaction").containsOnlyOnce("maintenance"); // the flush
    }

    @Test
    void keepsMaintenanceOffThePoolsOfReads() {
        Maintenance maintenance = test.services().maintenance();
        test.pooled.clear();
        get(maintenance.hash());
        get(maintenance.hashKv(0));
        get(maintenance.defragment());
        assertThat(poolsOfRequests()).containsExactly("maintenance", "maintenance", "maintenance");
    }

    /** The timer passes tasks to the pool of compactions at any time, also after the start of an empty store. */
    private List<String> poolsOfRequests() {
        return test.pooled.stream().filter(pool -> !pool.equals("compaction")).toList();
    }

    private int pooledTasksOf(List<Compare> compares, RequestOp... operations) {
        int before = poolsOfRequests().size();
        get(test.services().kv().txn(new TxnRequest(compares, List.of(operations), List.of(operations))));
        return poolsOfRequests().size() - before;
    }
}
