/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import dev.quorate.api.model.Member;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.ShellText;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.membership.Membership;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.util.List;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Compares the peer URLs that the member list has for this member with the configured ones. */
@API(status = API.Status.INTERNAL)
public final class PeerUrlCheck {
    private PeerUrlCheck() {}

    /** Returns the advertised URLs and those of the initial cluster. A restart may leave both at their default. */
    public static List<List<String>> configured(MemberConfig config) {
        return Stream.of(
                        config.get(Flags.INITIAL_ADVERTISE_PEER_URLS),
                        config.seeds().members().getOrDefault(config.name(), List.of()))
                .map(PeerUrlCheck::normalized)
                .filter(urls -> !urls.isEmpty() && !urls.equals(Flags.INITIAL_ADVERTISE_PEER_URLS.defaultValue()))
                .toList();
    }

    private static List<String> normalized(List<String> urls) {
        return urls.stream().map(url -> MemberUrl.parse(url).text()).sorted().toList();
    }

    static List<Problem> problems(List<List<String>> configured, @Nullable Member row, Membership membership) {
        if (row == null || configured.isEmpty() || configured.contains(normalized(row.peerUrls()))) {
            return List.of();
        }
        String urls = String.join(",", configured.get(0));
        Problem problem = ProblemCode.MEMBERS_PEER_URL.of("the member list has its peer URL as "
                + String.join(",", row.peerUrls()) + ", but it is configured with " + urls);
        String update = "`quoratectl member update " + Long.toHexString(row.id()) + " --peer-urls="
                + ShellText.quote(urls) + "`";
        return List.of(problem.withRemedy(
                membership.members().size() > 1
                        ? "correct its settings, or if it has moved, run " + update
                        : "it runs as a cluster of one. If it should have peers, it was restored without --name, --initial-cluster"
                                + " and --initial-advertise-peer-urls: see docs/operators/troubleshooting.md. Otherwise, run "
                                + update));
    }
}
