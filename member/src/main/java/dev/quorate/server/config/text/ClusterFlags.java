/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import dev.quorate.api.discovery.DiscoverySettings;
import dev.quorate.server.config.AutopilotConfig;
import dev.quorate.server.config.BackupConfig;
import dev.quorate.server.config.ClusterConfig;
import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.MemberConfig;
import java.nio.file.Path;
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
                "Names and peer URLs of the initial members, such as `a=http://10.0.0.1:2380,b=http://10.0.0.2:2380`. Ignored once the member has data.");
        String text = members.text(
                now.initialMembers().isPresent() ? now.initialMembers().get().toString() : "");
        String state = in.flag(
                        "initial-cluster-state",
                        "`new` bootstraps a new cluster. `existing` joins a running cluster, after `member add`.")
                .choice(now.initialState() == ClusterConfig.State.NEW ? "new" : "existing", "new", "existing");
        ClusterConfig cluster = now.withInitialState(
                        state.equals("new") ? ClusterConfig.State.NEW : ClusterConfig.State.EXISTING)
                .withToken(in.flag(
                                "initial-cluster-token",
                                "Cluster token for the bootstrap. It gives different IDs to clusters that have the same peer URLs.")
                        .text(now.token()))
                .withForceNew(in.flag(
                                "force-new-cluster",
                                "Remove all other members at startup and continue as a one-member cluster. This takes effect only once, until the member has started without the flag. With the autopilot, it takes effect only if the cluster has no quorum.")
                        .bool(now.forceNew()))
                .withStrictReconfigCheck(
                        in.flag("strict-reconfig-check", "Reject membership changes that could cause quorum loss.")
                                .bool(now.strictReconfigCheck()))
                .withAutopilot(autopilot(in, now.autopilot()));
        Setting learners = in.flag(
                "max-learners",
                "Maximum number of learners in the cluster, checked by the member that receives the request to add one. If this is not set, the autopilot allows 16.");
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

    static boolean allowsOldEtcd(Declarations in, boolean now) {
        in.group("Cluster");
        return in.flag(
                        "allow-old-etcd",
                        "Switch or join although a peer runs an etcd before 3.5.33, 3.6.14 or 3.7.1. With authentication or nested transactions, this member can then lose acknowledged writes.")
                .own()
                .bool(now);
    }

    private static AutopilotConfig autopilot(Declarations in, AutopilotConfig now) {
        AutopilotConfig next = now.withEnabled(in.flag(
                                "autopilot",
                                "Automatically bootstrap the cluster, replace wiped members and reclaim space. The members listed in `--initial-cluster` are voters; other instances join as learners.")
                        .own()
                        .bool(now.enabled()))
                .withRemoveAfter(in.flag(
                                "autopilot-remove-after",
                                "How long a learner may be unreachable before the autopilot removes it.")
                        .own()
                        .duration(now.removeAfter()));
        Setting initial = in.flag(
                        "initial-snapshot",
                        "Snapshot file, directory of backups or URL of a bucket, from which the autopilot bootstraps the cluster. Ignored unless all seeds are empty.")
                .own();
        String text = initial.text(now.initialUrl()
                .orElse(now.initialSnapshot().map(Path::toString).orElse("")));
        if (!initial.isGiven()) {
            return next;
        }
        boolean bucket = BackupConfig.isUrl(text);
        return next.withInitialUrl(bucket ? Optional.of(text) : Optional.empty())
                .withInitialSnapshot(bucket ? Optional.empty() : initial.path(now.initialSnapshot()));
    }

    private static DiscoverySettings discovery(Declarations in, DiscoverySettings now) {
        in.group("Discovery");
        String domain = in.flag("discovery-srv", "DNS domain whose SRV records list the initial members.")
                .text(now.domain());
        String service = in.flag("discovery-srv-name", "Suffix of the service name in the SRV records.")
                .text(now.service());
        return new DiscoverySettings(
                in.flag("discovery", "URL of a v2 discovery service where the initial members register.")
                        .text(now.url()),
                in.flag("discovery-proxy", "HTTP proxy for the v2 discovery service.")
                        .text(now.proxy()),
                in.flag(
                                "discovery-endpoints",
                                "Client endpoints of the v3 discovery service: another cluster, where the initial members register.")
                        .withKey(CLIENT + "endpoints")
                        .list(now.endpoints()),
                in.flag("discovery-token", "Token that identifies the new cluster in the v3 discovery service.")
                        .withKey("discovery-config.token")
                        .text(now.token()),
                client(in, now.client()),
                domain,
                service);
    }

    private static DiscoverySettings.ClientSettings client(Declarations in, DiscoverySettings.ClientSettings now) {
        return new DiscoverySettings.ClientSettings(
                flag(in, "", "dial-timeout", "Timeout for connecting to the v3 discovery service.")
                        .duration(now.dialTimeout()),
                flag(in, "", "request-timeout", "Timeout for a request to the v3 discovery service.")
                        .duration(now.requestTimeout()),
                flag(in, "", "keepalive-time", "Idle time before a keepalive ping is sent to the v3 discovery service.")
                        .duration(now.keepAliveTime()),
                flag(in, "", "keepalive-timeout", "Timeout for a keepalive ping to the v3 discovery service.")
                        .duration(now.keepAliveTimeout()),
                certificates(in, now.tls()),
                in.flag("discovery-user", "User name for the v3 discovery service.")
                        .withKey(CLIENT + "auth.username")
                        .text(now.user()),
                flag(in, "auth.", "password", "Password for `--discovery-user`.")
                        .text(now.password()));
    }

    private static DiscoverySettings.Certificates certificates(Declarations in, DiscoverySettings.Certificates now) {
        return new DiscoverySettings.Certificates(
                flag(in, "secure.", "cert", "Client certificate file for the v3 discovery service.")
                        .text(now.cert()),
                flag(in, "secure.", "key", "Private key file for `--discovery-cert`.")
                        .text(now.key()),
                flag(in, "secure.", "cacert", "CA bundle for verifying the v3 discovery service.")
                        .text(now.authorities()),
                flag(
                                in,
                                "secure.",
                                "insecure-transport",
                                "Connect to the v3 discovery service without TLS, unless certificates are configured.")
                        .bool(now.insecure()),
                flag(
                                in,
                                "secure.",
                                "insecure-skip-tls-verify",
                                "Do not verify the certificate of the v3 discovery service. For tests only.")
                        .bool(now.skipVerify()));
    }

    private static Setting flag(Declarations in, String section, String key, String description) {
        return in.flag("discovery-" + key, description).withKey(CLIENT + section + key);
    }
}
