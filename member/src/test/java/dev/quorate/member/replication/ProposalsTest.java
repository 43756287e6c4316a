/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import static dev.quorate.member.app.TestMember.get;
import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.member.app.TestMember;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import dev.quorate.schema.MemberRecords;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Another member proposes an entry with the request ID of a pending proposal. */
final class ProposalsTest {
    private static final Bytes OWN = Bytes.utf8("own");
    private static final Bytes FOREIGN = Bytes.utf8("foreign");

    private final TestMember test = new TestMember(false, voter(1), voter(2), voter(3));
    private long nextId;

    @BeforeEach
    void follow() {
        test.log.lead(2);
        // The grant takes one ID for its lease, and one for its request.
        nextId = get(test.services().leases().grant(new LeaseGrantRequest(60, 0)))
                        .id()
                + 2;
        test.log.hold();
    }

    @AfterEach
    void stop() {
        test.close();
    }

    private void commitPut(Bytes key) {
        test.log.resume();
        test.log.propose(
                Commands.encode(
                        CommandHeader.of(nextId), new Command.Put(PutRequest.of(key, key)), test.clock.wallMillis()),
                reason -> {});
    }

    private long count(Bytes key) {
        return get(test.services().kv().range(RangeRequest.of(key))).count();
    }

    @Test
    void appliesTheCommandOfTheEntryAndKeepsTheProposalPending() {
        var put = test.services().kv().put(PutRequest.of(OWN, OWN));
        commitPut(FOREIGN);
        assertThat(List.of(count(OWN), count(FOREIGN))).containsExactly(0L, 1L);
        assertThat(put).isNotDone();

        commitPut(OWN);
        assertThat(get(put).header().revision()).isEqualTo(3);
    }

    @Test
    void completesAMembershipChangeOnlyWithItsOwnEntry() {
        var removal = test.services().cluster().memberRemove(3);
        commitPut(FOREIGN);
        Bytes added = MemberRecords.encode(voter(4));
        test.log.changeMembership(new ConfChange(nextId, ConfChange.Type.ADD_NODE, 4, added), reason -> {});
        test.log.changeMembership(new ConfChange(nextId, ConfChange.Type.REMOVE_NODE, 3, Bytes.EMPTY), reason -> {});
        assertThat(get(removal).members()).extracting(Member::id).containsExactly(1L, 2L, 4L);
    }
}
