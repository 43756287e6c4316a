/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.cluster;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ClientSettings;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.session.Endpoints;
import dev.quorate.ctl.session.Session;
import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/**
 * Visits each voter that responds, once. A URL such as localhost may lead to another member or cluster, so the IDs in a
 * status response identify the voter, and the visit uses the same connection.
 */
final class RunningVoters {
    private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Session session;
    private final Console console;
    private final long probeNanos;

    RunningVoters(Session session, Console console) {
        this.session = session;
        this.console = console;
        probeNanos = Math.max(PROBE_NANOS, session.settings().dialTimeoutNanos());
    }

    /** Returns whether each visit has succeeded, and no voter has rejected the probe. Warns of skipped members. */
    boolean visit(BiPredicate<String, Client> action) throws IOException {
        MemberListResponse list = Endpoints.startedMembers(session, probeDeadline(), console);
        List<Member> voters =
                list.members().stream().filter(one -> !one.learner()).toList();
        List<String> urls = list.members().stream()
                .flatMap(one -> one.clientUrls().stream())
                .toList();
        Set<Long> pending = voters.stream().map(Member::id).collect(Collectors.toCollection(HashSet::new));
        Map<String, String> outcomes = new HashMap<>();
        Set<String> rejected = new HashSet<>();
        boolean succeeded = true;
        // A shared URL comes last, since a proxy there may send the probe and the visit to different members.
        for (String url : urls.stream()
                .sorted(Comparator.comparing((String one) -> isShared(one, urls)))
                .toList()) {
            if (voters.stream()
                    .noneMatch(one ->
                            pending.contains(one.id()) && one.clientUrls().contains(url))) {
                continue;
            }
            try (Client client = connect(url)) {
                ResponseHeader found = client.within(probeDeadline())
                        .maintenance(Maintenance::status)
                        .header();
                boolean ours = found.clusterId() == list.header().clusterId();
                outcomes.put(
                        url,
                        "leads to " + (ours ? "the member " + Long.toHexString(found.memberId()) : "another cluster"));
                if (ours && pending.remove(found.memberId())) {
                    succeeded &= action.test(url, client);
                }
            } catch (EtcdException e) {
                boolean down = e.code() == StatusCode.DEADLINE_EXCEEDED || e.code() == StatusCode.UNAVAILABLE;
                outcomes.put(url, down ? "does not respond" : "rejects the probe: " + ErrorText.of(e));
                if (!down && !isShared(url, urls)) {
                    rejected.add(url);
                }
            }
        }
        for (Member member : list.members()) {
            if (member.learner() || pending.contains(member.id())) {
                succeeded &= Collections.disjoint(rejected, member.clientUrls());
                String reasons = member.clientUrls().stream()
                        .map(url -> url + ", which " + (member.learner() ? "is a learner" : outcomes.get(url)))
                        .collect(Collectors.joining(", and at "));
                warn("skipping the member " + Long.toHexString(member.id()) + " at " + reasons
                        + (member.learner()
                                ? ""
                                : "; if it runs, omit --running-voters, and give its address in --endpoints")
                        + " (docs/operators/maintenance.md)");
            }
        }
        if (succeeded && pending.size() == voters.size()) {
            throw new ExitException(
                    ExitException.FAILED,
                    "no voter responds at its advertised client URL; "
                            + "omit --running-voters, and list the voters in --endpoints");
        }
        return succeeded;
    }

    private static boolean isShared(String url, List<String> urls) {
        return Collections.frequency(urls, url) > 1;
    }

    private Client connect(String url) throws IOException {
        ClientSettings given = session.settings();
        return Client.create(
                new ClientSettings(List.of(url), given.channels(), given.credentials(), probeNanos), this::warn);
    }

    private Deadline probeDeadline() {
        return Deadline.after(console.timer(), probeNanos);
    }

    private void warn(String text) {
        console.err().println("warning: " + text).flush();
    }
}
