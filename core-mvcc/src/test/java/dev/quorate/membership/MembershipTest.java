/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Member;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.ConfStateRecord;
import java.util.List;
import java.util.Objects;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** Checks which membership changes are rejected, as in etcd, and what is stored after a change. */
class MembershipTest {
    private final MapStorageEngine engine = new MapStorageEngine(Buckets.ALL);
    private final Membership membership = Membership.restore(engine);
    private long index;

    private static Member voter(long id, String url) {
        return new Member(id, "m" + id, List.of(url), List.of(), false);
    }

    private static Member learner(long id, String url) {
        return new Member(id, "", List.of(url), List.of(), true);
    }

    private void apply(MembershipChange change) {
        membership.check(change, 1);
        WriteBatch batch = new WriteBatch();
        membership.apply(change, batch);
        engine.write(batch, ++index);
    }

    private void add(Member member) {
        apply(new MembershipChange.Add(member));
    }

    private void assertRejected(EtcdError error, MembershipChange change) {
        ThrowingCallable check = () -> membership.check(change, 1);
        assertThatThrownBy(check)
                .isInstanceOfSatisfying(
                        EtcdException.class,
                        e -> assertThat(e.is(error)).as("%s is %s", e, error).isTrue());
    }

    private Bytes confState() {
        return Objects.requireNonNull(engine.get(Buckets.META, Buckets.CONF_STATE));
    }

    @Test
    void rejectsExistingMember() {
        add(voter(1, "http://a:1"));
        assertRejected(EtcdError.MEMBER_EXIST, new MembershipChange.Add(voter(1, "http://b:1")));
    }

    @Test
    void rejectsPeerUrlsOfAnotherMember() {
        add(voter(1, "http://a:1"));
        add(voter(2, "http://b:1"));
        assertRejected(EtcdError.PEER_URL_EXIST, new MembershipChange.Add(voter(3, "http://a:1")));
        assertRejected(EtcdError.PEER_URL_EXIST, new MembershipChange.Update(2, List.of("http://c:1", "http://a:1")));
        membership.check(new MembershipChange.Update(2, List.of("http://b:1", "http://c:1")), 1);
    }

    @Test
    void rejectsTooManyLearners() {
        add(voter(1, "http://a:1"));
        add(learner(2, "http://b:1"));
        assertRejected(EtcdError.TOO_MANY_LEARNERS, new MembershipChange.Add(learner(3, "http://c:1")));
        membership.check(new MembershipChange.Add(learner(3, "http://c:1")), 2);
        membership.check(new MembershipChange.Add(voter(3, "http://c:1")), 1);
    }

    @Test
    void rejectsChangesOfUnknownMembers() {
        assertRejected(EtcdError.MEMBER_NOT_FOUND, new MembershipChange.Remove(9));
        assertRejected(EtcdError.MEMBER_NOT_FOUND, new MembershipChange.Promote(9));
        assertRejected(EtcdError.MEMBER_NOT_FOUND, new MembershipChange.Update(9, List.of("http://a:1")));
    }

    @Test
    void rejectsPromotionOfVoter() {
        add(voter(1, "http://a:1"));
        assertRejected(EtcdError.MEMBER_NOT_LEARNER, new MembershipChange.Promote(1));
    }

    @Test
    void rejectsRemovedMember() {
        add(voter(1, "http://a:1"));
        add(voter(2, "http://b:1"));
        apply(new MembershipChange.Remove(2));
        assertRejected(EtcdError.MEMBER_NOT_FOUND, new MembershipChange.Add(voter(2, "http://b:1")));
        assertRejected(EtcdError.MEMBER_NOT_FOUND, new MembershipChange.Remove(2));
        assertThat(Membership.restore(engine).removed()).containsExactly(2L);
        assertThat(Membership.restore(engine).isRemoved(2)).isTrue();
    }

    @Test
    void promotionAndUpdateKeepOtherAttributes() {
        add(voter(1, "http://a:1"));
        add(learner(2, "http://b:1"));
        WriteBatch batch = new WriteBatch();
        membership.setAttributes(2, "two", List.of("http://b:2"), batch);
        engine.write(batch, ++index);
        apply(new MembershipChange.Update(2, List.of("http://c:1")));
        assertThat(membership.member(2))
                .isEqualTo(new Member(2, "two", List.of("http://c:1"), List.of("http://b:2"), true));
        assertThat(confState())
                .isEqualTo(ConfStateRecord.of(List.of(1L), List.of(2L)).encode());
        apply(new MembershipChange.Promote(2));
        Member promoted = new Member(2, "two", List.of("http://c:1"), List.of("http://b:2"), false);
        assertThat(membership.voters()).containsExactly(voter(1, "http://a:1"), promoted);
        assertThat(Membership.restore(engine).members()).isEqualTo(membership.members());
        assertThat(confState())
                .isEqualTo(ConfStateRecord.of(List.of(1L, 2L), List.of()).encode());
    }

    @Test
    void minimumClusterVersionDoesNotSetStorageVersion() {
        WriteBatch batch = new WriteBatch();
        membership.setClusterVersion("3.0.0", batch);
        engine.write(batch, ++index);
        assertThat(Membership.restore(engine).clusterVersion()).isEqualTo("3.0.0");
        assertThat(Membership.restore(engine).storageVersion()).isEmpty();
        batch = new WriteBatch();
        membership.setClusterVersion("3.7.0", batch);
        engine.write(batch, ++index);
        assertThat(Membership.restore(engine).storageVersion()).isEqualTo("3.7.0");
    }

    @Test
    void hasNoStorageVersionBefore36() {
        WriteBatch batch = new WriteBatch();
        membership.setClusterVersion("3.7.0", batch);
        membership.setClusterVersion("3.5.0", batch);
        engine.write(batch, 1);
        assertThat(Membership.restore(engine).storageVersion()).isEmpty();
    }

    @Test
    void updatesStorageVersionOfAnotherServer() {
        WriteBatch batch = new WriteBatch();
        membership.setClusterVersion("3.7.0", batch);
        engine.write(batch.put(Buckets.META, Buckets.STORAGE_VERSION, Bytes.utf8("3.6.0")), 1);
        Membership restored = Membership.restore(engine);
        assertThat(restored.storageVersion()).isEqualTo("3.6.0");
        WriteBatch update = new WriteBatch();
        restored.updateStorageVersion(update);
        engine.write(update, 1);
        assertThat(Membership.restore(engine).storageVersion()).isEqualTo("3.7.0");
        WriteBatch none = new WriteBatch();
        restored.updateStorageVersion(none);
        assertThat(none.size()).isZero();
    }
}
