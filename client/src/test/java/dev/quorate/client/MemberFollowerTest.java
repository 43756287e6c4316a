/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.rpc.ClusterMethods;
import dev.quorate.client.FakeChannel.State;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Members that are added to the endpoints of an application. Times are virtual. */
@Timeout(60)
class MemberFollowerTest {
    private static final PutRequest PUT = PutRequest.of(Bytes.utf8("k"), Bytes.utf8("v"));

    private final FakeCluster cluster = new FakeCluster();
    private final RemoteServices client = RemoteServices.create(List.of("a"), this::open, cluster.settings());

    private FakeChannel open(String url) {
        if (url.equals("malformed")) {
            throw new IllegalArgumentException(url);
        }
        cluster.member(url).closed = false;
        return cluster.member(url);
    }

    private void advertise(String... urls) {
        cluster.memberList = Stream.of(urls)
                .map(url -> new Member(1, url, List.of(), List.of(url), false))
                .toList();
    }

    @Test
    void connectsAfterAllMembersWereReplaced() {
        advertise("a", "b");
        client.addMembers(Duration.ofSeconds(1));
        cluster.time.pass(100);
        cluster.a.set(State.DOWN);
        advertise("b", "c");
        cluster.time.pass(1500);
        cluster.b.set(State.DOWN);
        advertise("c");
        cluster.time.pass(1500);

        cluster.await(client.kv().put(PUT), 100);
        assertThat(client.endpoints()).containsExactly("a", "c");
    }

    @Test
    void addsNoUrlThatDoesNotLeadToTheCluster() {
        advertise("b", "c", "stranger", "malformed", "https://d");
        cluster.b.set(State.DOWN);
        cluster.c.set(State.FROZEN);
        for (int i = 0; i < 10; i++) {
            cluster.member("stranger").script.add(call -> {
                call.respond(
                        ClusterMethods.MEMBER_LIST, new MemberListResponse(new ResponseHeader(7, 7, 1, 1), List.of()));
                call.finish();
            });
        }
        client.addMembers(Duration.ofSeconds(1));
        cluster.time.pass(40_000);

        assertThat(client.endpoints()).containsExactly("a");
        assertThat(cluster.warnings)
                .containsExactly("the endpoints are now a;"
                        + " the advertised b,c,stranger,malformed,https://d cannot be used from here");
    }

    @Test
    void reportsAnOutageOnceAndEndsWithTheClient() {
        advertise("a");
        cluster.a.set(State.LEADERLESS);
        client.addMembers(Duration.ofSeconds(1));
        cluster.time.pass(40_000);
        cluster.a.set(State.UP);
        cluster.time.pass(5000);
        client.close();

        assertThat(cluster.warnings)
                .containsExactly("cannot update the endpoints: context deadline exceeded", "the endpoints are now a");
        assertThat(cluster.time.pendingTasks()).isZero();
    }
}
