/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import dev.quorate.api.discovery.DiscoverySettings;
import dev.quorate.server.config.AutopilotConfig;
import dev.quorate.server.config.ClusterConfig;
import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.MemberConfig;
import java.util.List;
import java.util.Optional;

/** Declares how a member finds and joins its cluster. */
final class ClusterFlags {
    private static final String CLIENT = "discovery-config.client.";

    private ClusterFlags() {}

    static ClusterConfig read(Declarations in, ClusterConfig now, String name, List<String> peerUrls) {
        in.group("Cluster");
        Setting members = in.flag(
                "initial-cluster",
                "Names and peer URLs of the first members, such as `a=http://10.0.0.1:2380,b=http://10.0.0.2:2380`. Ignored once the member has data.");
        String text = members.text(
                now.initialMembers().isPresent() ? now.initialMembers().get().toString() : "");
        String state = in.flag(
                        "initial-cluster-state",
                        "`new` creates the cluster; `existing` joins one to which the member was added.")
                .choice(now.initialState() == ClusterConfig.State.NEW ? "new" : "existing", "new", "existing");
        ClusterConfig cluster = now.withInitialState(
                        state.equals("new") ? ClusterConfig.State.NEW : ClusterConfig.State.EXISTING)
                .withToken(in.flag("initial-cluster-token", "Distinguishes clusters with the same peer URLs.")
                        .text(now.token()))
                .withForceNew(in.flag(
                                "force-new-cluster",
                                "Remove all other members at startup and continue alone. With the autopilot: only once, and only without a quorum.")
                        .bool(now.forceNew()))
                .withStrictReconfigCheck(
                        in.flag("strict-reconfig-check", "Refuse changes of the membership that could cost the quorum.")
                                .bool(now.strictReconfigCheck()))
                .withAutopilot(autopilot(in, now.autopilot()));
        Setting learners = in.flag(
                "max-learners",
                "Maximum number of learners, for additions that this member receives. The autopilot admits 16 unless this is set.");
        int learnersMax = learners.number(now.learnersMax());
        cluster = (learners.isGiven() ? cluster.withLearnersMax(learnersMax) : cluster)
                .withDiscovery(discovery(in, now.discovery()));
        ConfigRules.refuseIf(
                members.isGiven() && ConfigRules.sources(cluster.discovery()) > 0, ConfigRules.SEVERAL_SOURCES);
        MemberConfig defaults = MemberConfig.DEFAULTS;
        if (!name.equals(defaults.name())
                && text.equals(
                        defaults.name() + "=" + defaults.peers().advertiseUrls().get(0))) {
            String named = name.isEmpty() ? defaults.name() : name; // as in etcd, the default cluster follows the name
            text = named + "=" + String.join("," + named + "=", peerUrls);
        } else if (!members.isGiven()) {
            return cluster;
        }
        return cluster.withInitialMembers(Optional.of(InitialCluster.parse(text)));
    }

    private static AutopilotConfig autopilot(Declarations in, AutopilotConfig now) {
        return now.withEnabled(in.flag(
                                "autopilot",
                                "Form the cluster, replace wiped members and free space without an operator. The members of `--initial-cluster` vote; other instances are learners.")
                        .own()
                        .bool(now.enabled()))
                .withRemoveAfter(
                        in.flag("autopilot-remove-after", "Time after which the autopilot removes a silent learner.")
                                .own()
                                .duration(now.removeAfter()));
    }

    private static DiscoverySettings discovery(Declarations in, DiscoverySettings now) {
        in.group("Discovery");
        String domain = in.flag("discovery-srv", "DNS domain whose SRV records name the first members.")
                .text(now.domain());
        String service = in.flag("discovery-srv-name", "Suffix of the service name in the SRV records.")
                .text(now.service());
        return new DiscoverySettings(
                in.flag("discovery", "URL of a v2 discovery service at which the first members register.")
                        .text(now.url()),
                in.flag("discovery-proxy", "HTTP proxy for the v2 discovery service.")
                        .text(now.proxy()),
                in.flag(
                                "discovery-endpoints",
                                "Client endpoints of another cluster, the registry, in which the first members register.")
                        .withKey(CLIENT + "endpoints")
                        .list(now.endpoints()),
                in.flag("discovery-token", "Name of the new cluster in the registry.")
                        .withKey("discovery-config.token")
                        .text(now.token()),
                client(in, now.client()),
                domain,
                service);
    }

    private static DiscoverySettings.ClientSettings client(Declarations in, DiscoverySettings.ClientSettings now) {
        return new DiscoverySettings.ClientSettings(
                flag(in, "", "dial-timeout", "Time limit for connecting to the registry.")
                        .duration(now.dialTimeout()),
                flag(in, "", "request-timeout", "Time limit for a request to the registry.")
                        .duration(now.requestTimeout()),
                flag(in, "", "keepalive-time", "Idle time after which the registry is pinged.")
                        .duration(now.keepAliveTime()),
                flag(in, "", "keepalive-timeout", "Time that the registry has to respond to a ping.")
                        .duration(now.keepAliveTimeout()),
                certificates(in, now.tls()),
                in.flag("discovery-user", "User in the registry.")
                        .withKey(CLIENT + "auth.username")
                        .text(now.user()),
                flag(in, "auth.", "password", "Password of that user.").text(now.password()));
    }

    private static DiscoverySettings.Certificates certificates(Declarations in, DiscoverySettings.Certificates now) {
        return new DiscoverySettings.Certificates(
                flag(in, "secure.", "cert", "Client certificate for the registry.")
                        .text(now.cert()),
                flag(in, "secure.", "key", "Private key of that certificate.").text(now.key()),
                flag(in, "secure.", "cacert", "Certificate authorities of the registry.")
                        .text(now.authorities()),
                flag(
                                in,
                                "secure.",
                                "insecure-transport",
                                "Connect to the registry without TLS, unless certificates are given.")
                        .bool(now.insecure()),
                flag(
                                in,
                                "secure.",
                                "insecure-skip-tls-verify",
                                "Accept any certificate of the registry; only for tests.")
                        .bool(now.skipVerify()));
    }

    private static Setting flag(Declarations in, String section, String key, String description) {
        return in.flag("discovery-" + key, description).withKey(CLIENT + section + key);
    }
}
