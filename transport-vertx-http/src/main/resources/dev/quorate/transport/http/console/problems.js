// The problems that one member can see. A test holds the limits equal to those of `quoratectl doctor`.
import { select } from "./metrics.js";

export const LIMITS = {
  QUOTA_SHARE: 0.8, MEMORY_SHARE: 0.7, HISTORY_SHARE: 0.5, REVISIONS_PER_KEY: 2, LAG_ENTRIES: 5000,
  SLOW_SYNCS: 5, SLOW_SECONDS: 0.128, SLOW_SHARE: 0.5, VERY_SLOW_SECONDS: 0.512, VERY_SLOW_SHARE: 0.01,
};

/**
 * Returns each problem with its remedy. A missing metric is NaN, which exceeds no limit.
 * @param {import('./metrics.js').Metrics} metrics @param {string[]} errors of the status
 * @param {Map<string, string>} names of the members, by hexadecimal id
 */
export function* problems(metrics, errors, names) {
  /** @param {string} name @param {Record<string, string>} [labels] */
  const value = (name, labels) => select(metrics, name, labels)[0]?.value ?? NaN;
  const percent = (/** @type {number} */ share) => `${Math.round(100 * share)} %`;
  const time = (/** @type {number} */ seconds) => new Date(1000 * seconds).toUTCString();
  if (value("etcd_server_has_leader") === 0) yield "This member knows no leader. Start the missing members, and check their network.";
  for (const [id, name] of names) {
    const lag = value("quorate_follower_lag_entries", { To: id });
    if (Number.isNaN(value("etcd_server_id", { server_id: id })) && value("etcd_network_active_peers", { Remote: id }) !== 1) yield `${name} is not connected. Check its log, then start or replace it.`;
    if (lag > LIMITS.LAG_ENTRIES) yield `${name} is ${lag} entries behind. Unless it catches up, check its disk, processor and network.`;
  }
  for (const { labels } of select(metrics, "etcd_debugging_server_alarms").filter((alarm) => alarm.value > 0)) {
    const remedy = labels.alarm_type === "NOSPACE" ? "Delete keys, compact and defragment" : "Replace that member";
    yield `The alarm ${labels.alarm_type} of ${names.get(labels.server_id) ?? labels.server_id} refuses writes. ${remedy}, then disarm the alarm.`;
  }
  yield* errors.filter((error) => error.includes("; ")).map((refusal) => `On this member, ${refusal}.`);
  const quota = value("etcd_server_quota_backend_bytes");
  const [size, used] = ["", "_in_use"].map((part) => quota > 0 ? value(`etcd_mvcc_db_total_size${part}_in_bytes`) / quota : 0);
  if (size > LIMITS.QUOTA_SHARE) yield `The store takes ${percent(size)} of its quota. Delete keys, compact and defragment, or raise --quota-backend-bytes.`;
  const memory = value("quorate_memory_used_bytes", { share: "keys" }) / value("quorate_memory_limit_bytes", { share: "keys" });
  if (memory > LIMITS.MEMORY_SHARE && !errors.join().includes("share of the memory")) yield `Keys and leases take ${percent(memory)} of their memory. Delete and compact keys, or raise the heap size.`;
  const [current, compacted, keys] = ["current_revision", "compact_revision", "keys_total"].map((name) => value(`etcd_debugging_mvcc_${name}`));
  const revisions = current - Math.max(1, compacted);
  if ((memory > LIMITS.HISTORY_SHARE || used > LIMITS.HISTORY_SHARE) && revisions > LIMITS.REVISIONS_PER_KEY * keys) yield `${revisions} revisions for ${keys} keys are filling the store. Compact, and set or shorten --auto-compaction-retention.`;
  const syncs = value("etcd_disk_wal_fsync_duration_seconds_count");
  const slow = [[LIMITS.VERY_SLOW_SECONDS, LIMITS.VERY_SLOW_SHARE], [LIMITS.SLOW_SECONDS, LIMITS.SLOW_SHARE]]
    .map(([seconds, share]) => ({ seconds, share, count: syncs - value("etcd_disk_wal_fsync_duration_seconds_bucket", { le: `${seconds}` }) }))
    .find(({ share, count }) => count >= LIMITS.SLOW_SYNCS && count > share * syncs);
  if (slow) yield `${percent(slow.count / syncs)} of the syncs took over ${slow.seconds} s. Give this member a faster disk, or one of its own.`;
  const missing = value("quorate_disk_replacement_missing_bytes");
  if (missing > 0) yield `The volume lacks ${Math.ceil(missing / 2 ** 20)} MiB for the two copies of the store that a replacement needs. Enlarge it, or delete keys or other files.`;
  if (value("quorate_backup_directory_unusable") === 1) yield "This member cannot write to its backup directory. Give it access, or change --backup-dir.";
  if (value("quorate_backup_overdue") === 1) yield "A backup is overdue. The log names the cause: check --backup-dir and its free space.";
  for (const { labels, value: renewBy } of select(metrics, "quorate_certificate_renew_by_timestamp_seconds")) {
    if (metrics.seconds > renewBy) yield `The certificate ${labels.subject} in ${labels.file} is valid only until ${time(value("quorate_certificate_expiry_timestamp_seconds", labels))}. Renew it; if it is an authority that is no longer needed, remove it from its file.`;
  }
  for (const gauge of ["quorate_certificate_problem", "quorate_autopilot_problem"]) {
    for (const { labels } of select(metrics, gauge)) yield `On this member, ${labels.problem}. Remedy: ${labels.remedy}.`;
  }
}
