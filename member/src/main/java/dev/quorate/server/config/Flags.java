/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import dev.quorate.api.discovery.DiscoverySettings.ClientSettings;
import dev.quorate.api.platform.DurationText;
import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.transport.KeepAlive;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apiguardian.api.API;

/**
 * The settings of a member, each named after its flag. A {@link MemberConfig} holds their values.
 *
 * <p>This is the only declaration of a setting. Its flag, environment variable, key in the configuration file,
 * parameter in a URL, help and row in the manual follow from it, in the order of this class.
 */
@API(status = API.Status.STABLE)
public final class Flags {
    static final String COMPARED = "instances always compare their writes through the log";
    private static final String NO_PEERS = "instances have no peers, and meet only in the database";
    private static final String NO_WAL = "an instance has no WAL";
    private static final long ELECTION_MILLIS_MAX = 50_000;

    private static final Declarations ALL = new Declarations();
    private static final Declarations MEMBER = ALL.group("Member");
    private static final Declarations STORE = ALL.group("Storage");
    private static final Declarations DATABASE = ALL.group("Database");
    private static final Declarations CLIENTS = ALL.group("Clients");
    private static final Declarations PEERS = ALL.group("Peers and sockets").raftOnly(NO_PEERS);
    private static final Declarations SOCKETS = ALL.group("Peers and sockets");
    private static final Declarations TLS = ALL.group("TLS");
    private static final Declarations CLUSTER = ALL.group("Cluster").raftOnly(NO_PEERS);
    private static final Declarations BOOTSTRAP = ALL.group("Discovery").raftOnly(NO_PEERS);
    private static final Declarations RAFT = ALL.group("Raft").raftOnly("an instance does not run Raft");
    private static final Declarations LIMITS = ALL.group("Requests and limits");
    private static final Declarations COMPACTION = ALL.group("Compaction");
    private static final Declarations AUTH = ALL.group("Authentication");
    private static final Declarations MAINTENANCE = ALL.group("Maintenance");
    private static final Declarations BACKUPS = MAINTENANCE.raftOnly(
            "use the database's backups, or \"quoratectl snapshot save\" (in an application, with Snapshots.save)");
    private static final Declarations MONITORING = ALL.group("Monitoring");

    public static final Setting<Map<String, Boolean>> FEATURE_GATES = MEMBER.flag(
                    "feature-gates", "Feature gates to enable or disable, such as `LeaseCheckpoint=true,AllBeta=true`.")
            .of(Setting.Type.GATES, Map.of(), Values::gates);
    public static final Setting<String> NAME = MEMBER.flag("name", "Member name. Must be unique in a Raft cluster.")
            .text("default");

    public static final Setting<String> STORAGE = STORE.flag(
                    "storage",
                    "Storage engine: `rocksdb`, `bbolt`, `h2` or `memory`. The startup converts a store of another durable engine. If this is not set, an existing data directory keeps its current engine, and an instance on PostgreSQL uses `memory`.")
            .own()
            .structured()
            .text("rocksdb");
    public static final Setting<Path> DATA_DIR = STORE.flag(
                    "data-dir", "Data directory. The server defaults to the member name followed by `.etcd`.")
            .ignoringEmpty()
            .of(Setting.Type.STRING, Path.of("default.etcd"), Path::of);
    public static final Setting<Integer> MAX_SNAPSHOTS = STORE.flag(
                    "max-snapshots", "Number of Raft snapshot files to keep; 0 keeps all. Deprecated.")
            .raftOnly(NO_WAL)
            .deprecated("is deprecated in 3.6 and will be decommissioned in 3.8.")
            .unsigned(5);
    public static final Setting<Optional<Path>> WAL_DIR = STORE.flag(
                    "wal-dir",
                    "Separate directory for the write-ahead log (WAL). By default, the WAL is in the data directory.")
            .raftOnly(NO_WAL)
            .path();
    public static final Setting<Integer> MAX_WALS = STORE.flag(
                    "max-wals",
                    "Number of WAL files to keep; 0 keeps all. The leader keeps more while a follower needs them.")
            .raftOnly(NO_WAL)
            .unsigned(5);
    public static final Setting<Boolean> UNSAFE_NO_FSYNC = STORE.flag(
                    "unsafe-no-fsync", "Disable fsync. Unsafe: a machine crash then loses data.")
            .raftOnly(NO_WAL)
            .bool(false);
    public static final Setting<Duration> BACKEND_BATCH_INTERVAL = STORE.flag(
                    "backend-batch-interval",
                    "Maximum time between two commits of the `bbolt` engine; 0 uses the default.")
            .duration(Duration.ofMillis(CommitSettings.DEFAULTS.intervalMillis()));
    public static final Setting<Integer> BACKEND_BATCH_LIMIT = STORE.flag(
                    "backend-batch-limit",
                    "Number of pending changes that triggers a commit of the `bbolt` engine; 0 uses the default.")
            .number(CommitSettings.DEFAULTS.changesMax());
    public static final Setting<String> BACKEND_BBOLT_FREELIST_TYPE = STORE.flag(
                    "backend-bbolt-freelist-type", "Quorate's `bbolt` engine has only one freelist type.")
            .without(Setting.Effect.BUILT_IN)
            .structured()
            .text("");
    public static final Setting<String> V2_DEPRECATION = STORE.flag(
                    "v2-deprecation",
                    "What to do if the data directory contains keys or users of etcd's v2 store. With `write-only` or `gone`, the member refuses to start. With `write-only-drop-data` or `write-only-skip-check`, it discards the v2 data.")
            .among("write-only", "write-only-skip-check", "write-only-drop-data", "gone")
            .of(Setting.Type.CHOICES, "write-only", Function.identity());

    public static final Setting<String> DATABASE_URL = DATABASE.flag(
                    "database-url",
                    "Keep the log in this PostgreSQL database instead of using Raft: `postgres://USER@HOST/DATABASE` or a JDBC URL. The default engine is then `memory`. Settings for peers, Raft, the WAL, the autopilot and backups are rejected.")
            .own()
            .structured()
            .text("");
    public static final Setting<String> DATABASE_PASSWORD_FILE = DATABASE.flag(
                    "database-password-file", "File with the database password. It is read for each new connection.")
            .own()
            .structured()
            .text("");
    public static final Setting<String> DATABASE_SCHEMA = DATABASE.flag(
                    "database-schema", "Database schema of the store. Each schema holds a separate store.")
            .own()
            .structured()
            .text("quorate");
    public static final Setting<Boolean> DATABASE_NOTIFY = DATABASE.flag(
                    "database-notify",
                    "Wake the other instances with `NOTIFY` after a write. If this is false, they only poll.")
            .own()
            .bool(true);

    public static final Setting<List<String>> LISTEN_CLIENT_URLS = CLIENTS.flag(
                    "listen-client-urls", "URLs to listen on for client traffic.")
            .listenUrls();
    public static final Setting<List<String>> ADVERTISE_CLIENT_URLS = CLIENTS.flag(
                    "advertise-client-urls", "Client URLs to publish in the member list.")
            .urls();
    public static final Setting<List<String>> LISTEN_METRICS_URLS = CLIENTS.flag(
                    "listen-metrics-urls", "Additional URLs to listen on, which serve only metrics and health checks.")
            .listenUrls();
    public static final Setting<List<String>> LISTEN_CLIENT_HTTP_URLS = CLIENTS.flag(
                    "listen-client-http-urls",
                    "Separate URLs to listen on for HTTP requests. If this is set, `--listen-client-urls` serves only gRPC.")
            .listenUrls();
    public static final Setting<Set<String>> CORS = CLIENTS.flag(
                    "cors",
                    "Origins of other web pages that may send requests (CORS), such as `https://app.example.com:443`; `*` allows all.")
            .of(Setting.Type.ORIGINS, Set.of(), Values::set);
    public static final Setting<Set<String>> HOST_WHITELIST = CLIENTS.flag(
                    "host-whitelist",
                    "Host names to accept in the `Host` header of HTTP requests without TLS; `*` allows all. By default, requests to a port on loopback, requests with an `Origin` header, and requests of browsers for `/v2/` or `/console` must name an IP address, an advertised host, or a local name such as `localhost` or `host.docker.internal`.")
            .structured()
            .of(Setting.Type.STRING, Set.of(), Values::set);
    public static final Setting<Boolean> ENABLE_GRPC_GATEWAY = CLIENTS.flag(
                    "enable-grpc-gateway", "Serve the v3 API as JSON over HTTP.")
            .bool(true);
    public static final Setting<Boolean> ENABLE_V2 = CLIENTS.flag(
                    "enable-v2", "Serve etcd's v2 API. v2 and v3 clients share the same keys.")
            .sharedIf(MemberConfig::servesClients)
            .bool(false);
    public static final Setting<Boolean> ENABLE_CONSOLE = CLIENTS.flag(
                    "enable-console",
                    "Serve the web console at `/console`. Requires `--enable-grpc-gateway`. Off by default if the server is started as `compat/etcd`, and in an embedded member.")
            .own()
            .bool(false);
    public static final Setting<Long> MAX_CONCURRENT_STREAMS = CLIENTS.flag(
                    "max-concurrent-streams", "Maximum number of concurrent streams per client connection.")
            .of(Setting.Type.UINT32, 0xFFFF_FFFFL, Values::unsigned);
    public static final Setting<Duration> GRPC_KEEPALIVE_MIN_TIME = CLIENTS.flag(
                    "grpc-keepalive-min-time",
                    "Minimum interval between a client's keepalive pings. A client that pings more often is disconnected.")
            .duration(KeepAlive.DEFAULTS.clientIntervalMin());
    public static final Setting<Duration> GRPC_KEEPALIVE_INTERVAL = CLIENTS.flag(
                    "grpc-keepalive-interval",
                    "Idle time before a keepalive ping is sent to a client; 0 disables these pings.")
            .duration(KeepAlive.DEFAULTS.interval());
    public static final Setting<Duration> GRPC_KEEPALIVE_TIMEOUT = CLIENTS.flag(
                    "grpc-keepalive-timeout", "Timeout for a keepalive ping to a client.")
            .duration(KeepAlive.DEFAULTS.timeout());

    public static final Setting<List<String>> LISTEN_PEER_URLS = PEERS.flag(
                    "listen-peer-urls", "URLs to listen on for peer traffic from other members.")
            .listenUrls();
    public static final Setting<List<String>> INITIAL_ADVERTISE_PEER_URLS = PEERS.flag(
                    "initial-advertise-peer-urls", "Peer URLs that other members use to reach this member.")
            .urls("http://localhost:2380");
    public static final Setting<String> PEER_TRANSPORT = PEERS.flag(
                    "peer-transport", "Peer protocol: `http` (compatible with etcd) or `grpc`.")
            .own()
            .shared()
            .structured()
            .text("http");
    public static final Setting<Boolean> SOCKET_REUSE_ADDRESS = SOCKETS.flag(
                    "socket-reuse-address", "Ports can always be reused immediately after a shutdown.")
            .withKey("socket-options.reuse-address")
            .without(Setting.Effect.BUILT_IN)
            .bool(false);
    public static final Setting<Boolean> SOCKET_REUSE_PORT = SOCKETS.flag(
                    "socket-reuse-port", "Let other processes listen on the same client and peer ports.")
            .withKey("socket-options.reuse-port")
            .bool(false);
    public static final Setting<Duration> RAFT_READ_TIMEOUT = PEERS.flag(
                    "raft-read-timeout", "Close a Raft message stream if no data arrives for this long; at least 5s.")
            .withoutKey()
            .duration(Duration.ofSeconds(5));
    public static final Setting<Duration> RAFT_WRITE_TIMEOUT = PEERS.flag(
                    "raft-write-timeout",
                    "Close a Raft message stream over HTTP if its peer neither reads nor sends for this long; at least 5s.")
            .withoutKey()
            .duration(Duration.ofSeconds(5));

    public static final Setting<String> TLS_MIN_VERSION = TLS.flag(
                    "tls-min-version", "Minimum TLS version: `TLS1.2` or `TLS1.3`.")
            .structured()
            .text("TLS1.2");
    public static final Setting<String> TLS_MAX_VERSION = TLS.flag(
                    "tls-max-version", "Maximum TLS version: `TLS1.2` or `TLS1.3`.")
            .structured()
            .text("");
    public static final Setting<List<String>> CIPHER_SUITES = TLS.flag(
                    "cipher-suites",
                    "TLS 1.2 cipher suites to allow, named as in Go and etcd. If empty, a secure default list is used.")
            .structured()
            .list();
    public static final Setting<Integer> SELF_SIGNED_CERT_VALIDITY = TLS.flag(
                    "self-signed-cert-validity", "Validity period of self-signed certificates, in years.")
            .unsigned(1);

    public static final Setting<Boolean> ALLOW_OLD_ETCD = CLUSTER.flag(
                    "allow-old-etcd",
                    "Switch or join although a peer runs an etcd before 3.5.33, 3.6.14 or 3.7.1. With authentication or nested transactions, this member can then lose acknowledged writes.")
            .own()
            .bool(false);
    public static final Setting<Optional<InitialCluster>> INITIAL_CLUSTER = CLUSTER.flag(
                    "initial-cluster",
                    "Names and peer URLs of the initial members, such as `a=http://10.0.0.1:2380,b=http://10.0.0.2:2380`. Without the autopilot, it is ignored once the member has data.")
            .structured()
            .of(Setting.Type.STRING, Optional.empty(), text -> Optional.of(InitialCluster.parse(text)));
    public static final Setting<ClusterState> INITIAL_CLUSTER_STATE = CLUSTER.flag(
                    "initial-cluster-state",
                    "`new` bootstraps a new cluster. `existing` joins a running cluster, after `member add`.")
            .among("new", "existing")
            .of(Setting.Type.CHOICE, ClusterState.NEW, text -> ClusterState.valueOf(text.toUpperCase(Locale.ROOT)));
    public static final Setting<String> INITIAL_CLUSTER_TOKEN = CLUSTER.flag(
                    "initial-cluster-token",
                    "Cluster token for the bootstrap. It gives different IDs to clusters that have the same peer URLs.")
            .text("etcd-cluster");
    public static final Setting<Boolean> FORCE_NEW_CLUSTER = CLUSTER.flag(
                    "force-new-cluster",
                    "Remove all other members at startup and continue as a one-member cluster. This takes effect only if the running members have no quorum, and only once, until the member has started without the flag.")
            .bool(false);
    public static final Setting<Boolean> STRICT_RECONFIG_CHECK = CLUSTER.flag(
                    "strict-reconfig-check", "Reject membership changes that could cause quorum loss.")
            .shared()
            .bool(true);
    public static final Setting<Boolean> AUTOPILOT = CLUSTER.flag(
                    "autopilot",
                    "Automatically bootstrap the cluster, replace wiped members and reclaim space. The members listed in `--initial-cluster` are voters; other instances join as learners.")
            .own()
            .shared()
            .bool(false);
    public static final Setting<Duration> AUTOPILOT_REMOVE_AFTER = CLUSTER.flag(
                    "autopilot-remove-after", "How long a learner may be unreachable before the autopilot removes it.")
            .own()
            .duration(Duration.ofMinutes(10));
    public static final Setting<Optional<String>> INITIAL_SNAPSHOT = CLUSTER.flag(
                    "initial-snapshot",
                    "Snapshot file, directory of backups or URL of a bucket, from which the autopilot bootstraps the cluster. Ignored unless all seeds are empty.")
            .own()
            .raftOnly("use \"quoratectl snapshot restore FILE --database-url URL\"")
            .of(Setting.Type.STRING, Optional.empty(), Flags::location);
    public static final Setting<Integer> MAX_LEARNERS = CLUSTER.flag(
                    "max-learners",
                    "Maximum number of learners in the cluster, checked by the member that receives the request to add one. If this is not set, the autopilot allows 16.")
            .shared()
            .number(1);

    public static final Setting<String> DISCOVERY_SRV = BOOTSTRAP
            .flag("discovery-srv", "DNS domain whose SRV records list the initial members.")
            .structured()
            .text("");
    public static final Setting<String> DISCOVERY_SRV_NAME = BOOTSTRAP
            .flag("discovery-srv-name", "Suffix of the service name in the SRV records.")
            .text("");
    public static final Setting<String> DISCOVERY = BOOTSTRAP
            .flag("discovery", "URL of a v2 discovery service where the initial members register.")
            .structured()
            .text("");
    public static final Setting<String> DISCOVERY_PROXY = BOOTSTRAP
            .flag("discovery-proxy", "HTTP proxy for the v2 discovery service.")
            .structured()
            .text("");
    public static final Setting<List<String>> DISCOVERY_ENDPOINTS = BOOTSTRAP
            .flag(
                    "discovery-endpoints",
                    "Client endpoints of the v3 discovery service: another cluster, where the initial members register.")
            .withKey("discovery-config.client.endpoints")
            .structured()
            .list();
    public static final Setting<String> DISCOVERY_TOKEN = BOOTSTRAP
            .flag("discovery-token", "Token that identifies the new cluster in the v3 discovery service.")
            .withKey("discovery-config.token")
            .text("");
    public static final Setting<Duration> DISCOVERY_DIAL_TIMEOUT = BOOTSTRAP
            .flag("discovery-dial-timeout", "Timeout for connecting to the v3 discovery service.")
            .withKey("discovery-config.client.dial-timeout")
            .duration(ClientSettings.DEFAULTS.dialTimeout());
    public static final Setting<Duration> DISCOVERY_REQUEST_TIMEOUT = BOOTSTRAP
            .flag("discovery-request-timeout", "Timeout for a request to the v3 discovery service.")
            .withKey("discovery-config.client.request-timeout")
            .duration(ClientSettings.DEFAULTS.requestTimeout());
    public static final Setting<Duration> DISCOVERY_KEEPALIVE_TIME = BOOTSTRAP
            .flag("discovery-keepalive-time", "Idle time before a keepalive ping is sent to the v3 discovery service.")
            .withKey("discovery-config.client.keepalive-time")
            .duration(ClientSettings.DEFAULTS.keepAliveTime());
    public static final Setting<Duration> DISCOVERY_KEEPALIVE_TIMEOUT = BOOTSTRAP
            .flag("discovery-keepalive-timeout", "Timeout for a keepalive ping to the v3 discovery service.")
            .withKey("discovery-config.client.keepalive-timeout")
            .duration(ClientSettings.DEFAULTS.keepAliveTimeout());
    public static final Setting<String> DISCOVERY_CERT = BOOTSTRAP
            .flag("discovery-cert", "Client certificate file for the v3 discovery service.")
            .withKey("discovery-config.client.secure.cert")
            .text("");
    public static final Setting<String> DISCOVERY_KEY = BOOTSTRAP
            .flag("discovery-key", "Private key file for `--discovery-cert`.")
            .withKey("discovery-config.client.secure.key")
            .text("");
    public static final Setting<String> DISCOVERY_CACERT = BOOTSTRAP
            .flag("discovery-cacert", "CA bundle for verifying the v3 discovery service.")
            .withKey("discovery-config.client.secure.cacert")
            .text("");
    public static final Setting<Boolean> DISCOVERY_INSECURE_TRANSPORT = BOOTSTRAP
            .flag(
                    "discovery-insecure-transport",
                    "Connect to the v3 discovery service without TLS, unless certificates are configured.")
            .withKey("discovery-config.client.secure.insecure-transport")
            .bool(true);
    public static final Setting<Boolean> DISCOVERY_INSECURE_SKIP_TLS_VERIFY = BOOTSTRAP
            .flag(
                    "discovery-insecure-skip-tls-verify",
                    "Do not verify the certificate of the v3 discovery service. For tests only.")
            .withKey("discovery-config.client.secure.insecure-skip-tls-verify")
            .bool(false);
    public static final Setting<String> DISCOVERY_USER = BOOTSTRAP
            .flag("discovery-user", "User name for the v3 discovery service.")
            .withKey("discovery-config.client.auth.username")
            .text("");
    public static final Setting<String> DISCOVERY_PASSWORD = BOOTSTRAP
            .flag("discovery-password", "Password for `--discovery-user`.")
            .withKey("discovery-config.client.auth.password")
            .text("");

    /** TLS on the client ports. */
    public static final TlsSide CLIENT_TLS = new TlsSide(ALL.group("TLS for clients"), false);

    /** TLS between the members. */
    public static final TlsSide PEER_TLS =
            new TlsSide(ALL.group("TLS for peers").raftOnly(NO_PEERS), true);

    public static final Setting<Long> HEARTBEAT_INTERVAL = RAFT.flag(
                    "heartbeat-interval", "Milliseconds between two heartbeats of the leader.")
            .shared()
            .unsigned(100L);
    public static final Setting<Long> ELECTION_TIMEOUT = RAFT.flag(
                    "election-timeout",
                    "Milliseconds that a follower waits for a heartbeat before it starts an election. Must be at least five heartbeat intervals, and at most 50000.")
            .shared()
            .of(Setting.Type.UINT, 1000L, Flags::electionTimeout);
    public static final Setting<Boolean> PRE_VOTE = RAFT.flag(
                    "pre-vote",
                    "Run Raft's pre-vote phase before an election, so that a rejoining member does not disrupt the leader.")
            .shared()
            .bool(true);
    public static final Setting<Boolean> INITIAL_ELECTION_TICK_ADVANCE = RAFT.flag(
                    "initial-election-tick-advance", "Shorten the first election timeout after startup.")
            .bool(true);
    public static final Setting<Long> SNAPSHOT_COUNT = RAFT.flag(
                    "snapshot-count", "Number of applied Raft entries between two Raft snapshots.")
            .unsigned(10_000L);
    public static final Setting<Long> SNAPSHOT_CATCHUP_ENTRIES = RAFT.flag(
                    "snapshot-catchup-entries",
                    "Number of Raft entries to keep after taking a snapshot, so that slow followers can catch up from the Raft log.")
            .unsigned(5_000L);

    public static final Setting<Long> QUOTA_BACKEND_BYTES = LIMITS.flag(
                    "quota-backend-bytes",
                    "Storage quota: the database size in bytes at which writes are rejected. 0 means 2 GiB, or less with the `memory` engine. A negative value disables the quota. With `--database-url`, all instances share one quota, and 0 keeps its current value.")
            .number(0L);
    public static final Setting<Optional<Path>> PREFIX_QUOTA_FILE = LIMITS.flag(
                    "prefix-quota-file",
                    "File with rules that limit the keys and bytes under prefixes. It is reloaded when it changes.")
            .own()
            .shared()
            .path();
    public static final Setting<Long> MEMORY_BUDGET_BYTES = LIMITS.flag(
                    "memory-budget-bytes",
                    "Heap memory in bytes for requests, responses, caches and the key index; at least 32 MiB. 0 means the whole heap, or half of the heap in an embedded member.")
            .own()
            .number(0L);
    public static final Setting<Integer> MAX_REQUEST_BYTES = LIMITS.flag(
                    "max-request-bytes", "Maximum request size in bytes.")
            .shared()
            .unsigned(1_572_864);
    public static final Setting<Integer> MAX_TXN_OPS = LIMITS.flag(
                    "max-txn-ops", "Maximum number of operations in a transaction.")
            .shared()
            .unsigned(128);
    public static final Setting<Duration> WATCH_PROGRESS_NOTIFY_INTERVAL = LIMITS.flag(
                    "watch-progress-notify-interval",
                    "Interval between progress notifications on idle watches; 0 uses the default.")
            .zeroIsDefault()
            .duration(Duration.ofMinutes(10));

    public static final Setting<CompactionMode> AUTO_COMPACTION_MODE = COMPACTION
            .flag(
                    "auto-compaction-mode",
                    "How to interpret `--auto-compaction-retention`: `periodic` for a time span, `revision` for a number of revisions.")
            .structured()
            .of(Setting.Type.STRING, CompactionMode.PERIODIC, Flags::compactionMode);
    public static final Setting<String> AUTO_COMPACTION_RETENTION = COMPACTION
            .flag(
                    "auto-compaction-retention",
                    "How much history automatic compaction keeps: a duration or a number of hours in `periodic` mode, a number of revisions in `revision` mode. 0 disables automatic compaction. If this is not set, a member with the autopilot or with `--database-url` limits the history by itself.")
            .shared()
            .structured()
            .text("0");
    public static final Setting<Integer> COMPACTION_BATCH_LIMIT = COMPACTION
            .flag("compaction-batch-limit", "Number of rows that a compaction deletes per batch; 0 uses the default.")
            .zeroIsDefault()
            .number(1000);
    public static final Setting<Duration> COMPACTION_SLEEP_INTERVAL = COMPACTION
            .flag("compaction-sleep-interval", "Pause between two compaction batches.")
            .duration(Duration.ZERO);

    public static final Setting<Integer> AUTH_TOKEN_TTL = AUTH.flag(
                    "auth-token-ttl", "Seconds after its last use at which a simple auth token expires.")
            .sharedIf(MemberConfig::servesClients)
            .zeroIsDefault()
            .unsigned(300);
    public static final Setting<String> AUTH_TOKEN = AUTH.flag(
                    "auth-token",
                    "Auth token type: `simple`, or `jwt` followed by JWT options, such as `jwt,priv-key=FILE,sign-method=RS256,ttl=10m`.")
            .sharedIf(MemberConfig::servesClients)
            .structured()
            .text("simple");
    public static final Setting<Integer> BCRYPT_COST = AUTH.flag(
                    "bcrypt-cost",
                    "Cost factor of bcrypt password hashes, from 4 to 31. Each increment doubles the time that a login takes.")
            .unsigned(10);
    public static final Setting<String> AUDIT_LOG = AUTH.flag(
                    "audit-log", "Write an audit log to this file, or to `stdout`.")
            .own()
            .text("");

    public static final Setting<Duration> DOWNGRADE_CHECK_TIME = MAINTENANCE
            .flag(
                    "downgrade-check-time",
                    "Interval at which the leader checks whether a downgrade is complete; 0 disables the check.")
            .raftOnly("there is no cluster to downgrade")
            .duration(Duration.ofSeconds(5));
    public static final Setting<Long> BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES = MAINTENANCE
            .flag(
                    "bootstrap-defrag-threshold-megabytes",
                    "Defragment at startup if that would free at least this many MiB; 0 disables it.")
            .raftOnly("the local store is empty at each startup")
            .unsigned(0L);
    public static final Setting<Duration> COMPACT_HASH_CHECK_TIME = MAINTENANCE
            .flag(
                    "compact-hash-check-time",
                    "Interval at which the leader compares the members' compaction hashes to detect corruption. Requires the `CompactHashCheck` feature gate.")
            .of(Setting.Type.DURATION, Duration.ofMinutes(1), Flags::hashCheckInterval);
    public static final Setting<Duration> CORRUPT_CHECK_TIME = MAINTENANCE
            .flag(
                    "corrupt-check-time",
                    "Interval at which the leader compares the keys of all members to detect corruption; 0 disables the check.")
            .raftOnly(COMPARED)
            .duration(Duration.ZERO);
    public static final Setting<Optional<Path>> BACKUP_DIR = BACKUPS.flag(
                    "backup-dir", "Enable scheduled backups, which the leader writes to this directory.")
            .own()
            .path();
    public static final Setting<Duration> BACKUP_INTERVAL = BACKUPS.flag(
                    "backup-interval", "Interval between scheduled backups.")
            .own()
            .sharedIf(MemberConfig::writesBackups)
            .duration(Duration.ofHours(6));
    public static final Setting<Integer> BACKUP_RETENTION = BACKUPS.flag(
                    "backup-retention", "Number of scheduled backups to keep.")
            .own()
            .sharedIf(MemberConfig::writesBackups)
            .unsigned(14);
    public static final Setting<Optional<String>> BACKUP_URL = BACKUPS.flag(
                    "backup-url",
                    "Enable scheduled backups, which the leader writes to this bucket, as `s3://BUCKET/PREFIX`.")
            .own()
            .sharedIf(MemberConfig::writesBackups)
            .of(Setting.Type.STRING, Optional.empty(), Values::nonEmpty);
    public static final Setting<Optional<Path>> BACKUP_KEY_FILE = BACKUPS.flag(
                    "backup-key-file",
                    "File with the age keys for the backups in a bucket. The first key encrypts, and all keys decrypt.")
            .own()
            .path();
    public static final Setting<Duration> BACKUP_LOG_INTERVAL = BACKUPS.flag(
                    "backup-log-interval",
                    "Interval at which the leader archives its log beside the backups. 0 disables the archive.")
            .own()
            .sharedIf(MemberConfig::writesBackups)
            .duration(Duration.ZERO);

    public static final Setting<String> METRICS = MONITORING
            .flag("metrics", "Level of detail of the metrics: `basic`, or `extensive` to add gRPC latency histograms.")
            .structured()
            .text("basic");
    public static final Setting<Duration> WARNING_APPLY_DURATION = MONITORING
            .flag(
                    "warning-apply-duration",
                    "Log a warning if applying a request or serving a read takes longer than this.")
            .duration(Duration.ofMillis(100));
    public static final Setting<Duration> WARNING_UNARY_REQUEST_DURATION = MONITORING
            .flag("warning-unary-request-duration", "Log a warning if a unary gRPC call takes longer than this.")
            .duration(Duration.ofMillis(300));

    private Flags() {}

    /** Values of {@link #INITIAL_CLUSTER_STATE}. */
    public enum ClusterState {
        /** All members start together and create the cluster. */
        NEW,
        /** The cluster exists, and this member was added to it. */
        EXISTING
    }

    /** Values of {@link #AUTO_COMPACTION_MODE}. */
    public enum CompactionMode {
        /** The retention is a time. */
        PERIODIC,
        /** The retention is a number of revisions. */
        REVISION
    }

    /** The TLS settings that exist both for clients and for peers, each named after its key. */
    public static final class TlsSide {
        public final Setting<String> certFile;
        public final Setting<String> keyFile;
        public final Setting<String> clientCertFile;
        public final Setting<String> clientKeyFile;
        public final Setting<String> trustedCaFile;
        public final Setting<String> crlFile;
        public final Setting<Boolean> clientCertAuth;
        public final Setting<List<String>> allowedCn;
        public final Setting<List<String>> allowedHostname;
        public final Setting<Boolean> skipClientSanVerification;
        public final Setting<Boolean> autoTls;

        private TlsSide(Declarations group, boolean peer) {
            String side = peer ? "peer" : "client";
            String section = side + "-transport-security.";
            BiFunction<String, String, Setting.Builder> flag = (key, description) ->
                    group.flag(peer ? "peer-" + key : key, description).withKey(section + key);
            certFile = flag.apply("cert-file", "Server certificate file for the `https` URLs.")
                    .text("");
            keyFile = flag.apply("key-file", "Private key file for the server certificate.")
                    .text("");
            clientCertFile = flag.apply(
                            "client-cert-file",
                            "Client certificate file for the member's outgoing connections, in place of the server certificate.")
                    .text("");
            clientKeyFile = flag.apply("client-key-file", "Private key file for the outgoing client certificate.")
                    .text("");
            trustedCaFile = flag.apply(
                            "trusted-ca-file",
                            "Trusted CA bundle. If this is set, incoming connections must present a client certificate (mTLS).")
                    .text("");
            crlFile = group.flag(side + "-crl-file", "Certificate revocation list (CRL) file.")
                    .withoutKey()
                    .text("");
            Setting.Builder mutual = flag.apply(
                    "client-cert-auth", "Require a trusted client certificate on every incoming connection (mTLS).");
            clientCertAuth = (peer ? mutual : mutual.sharedIf(MemberConfig::servesClients)).bool(false);
            allowedCn = group.flag(
                            peer ? "peer-cert-allowed-cn" : section + "allowed-cn",
                            "Accept only certificates with one of these common names (CN).")
                    .withKey(section + "allowed-cn")
                    .list();
            allowedHostname = group.flag(
                            side + "-cert-allowed-hostname",
                            "Accept only certificates that are valid for one of these host names (SAN).")
                    .withKey(section + "allowed-hostname")
                    .list();
            skipClientSanVerification = group.flag(
                            (peer ? "peer-" : section) + "skip-client-san-verification",
                            "Do not check the address of an incoming connection against the SANs of its client certificate.")
                    .withKey(section + "skip-client-san-verification")
                    .bool(false);
            autoTls = flag.apply("auto-tls", "Generate a self-signed certificate if no certificate is configured.")
                    .bool(false);
        }
    }

    /** Returns all settings of a member. */
    @API(status = API.Status.INTERNAL)
    public static Declarations declared() {
        return new Declarations(ALL);
    }

    private static long electionTimeout(String text) {
        long millis = Values.unsigned(text);
        ConfigRules.refuseIf(
                millis > ELECTION_MILLIS_MAX,
                "--election-timeout[" + millis + "ms] is too long, and should be set less than " + ELECTION_MILLIS_MAX
                        + "ms");
        return millis;
    }

    private static CompactionMode compactionMode(String text) {
        return switch (text) {
            case "periodic" -> CompactionMode.PERIODIC;
            case "revision" -> CompactionMode.REVISION;
            case "" -> throw new InvalidSettingException("undefined auto-compaction-mode");
            default -> throw new InvalidSettingException("unknown auto-compaction-mode \"" + text + "\"");
        };
    }

    private static Duration hashCheckInterval(String text) {
        Duration interval = Values.duration(text);
        ConfigRules.refuseIf(
                !interval.isPositive(),
                "--compact-hash-check-time must be >0 (set to " + DurationText.format(interval) + ")");
        return interval;
    }

    private static Optional<String> location(String text) {
        return Values.nonEmpty(ConfigRules.isUrl(text) ? text : Path.of(text).toString());
    }
}
