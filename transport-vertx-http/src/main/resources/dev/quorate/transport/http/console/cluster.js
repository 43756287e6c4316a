// The cluster as the member that served the page knows it. No call here needs a leader or adds an entry to the log:
// the view must work when the majority is lost. That is why the alarms come from the metrics.
import { call } from "./api.js";
import { h, repeat, size } from "./dom.js";
import { readMetrics, select, traffic } from "./metrics.js";
import { failure, hex, note, number, section, table, update } from "./parts.js";
import { plot } from "./plot.js";

/** @typedef {import('./metrics.js').Metrics} Metrics */
/** @typedef {{ID: string, name?: string, peerURLs?: string[], clientURLs?: string[], isLearner?: boolean}} Member */
/**
 * @typedef {{header: {member_id: string, cluster_id: string, revision?: string}, version: string, leader?: string,
 *   raftTerm?: string, raftIndex?: string, raftAppliedIndex?: string, dbSize?: string, dbSizeInUse?: string,
 *   dbSizeQuota?: string, errors?: string[]}} Status
 */

const INTERVAL_MILLIS = 2000;

/** @type {Record<string, string>} */
const ALARMS = {
  NOSPACE: "The quota is exceeded, and the cluster refuses to store more. Compact, defragment, then disarm the alarm.",
  CORRUPT: "The data of this member differs from that of the others. Replace the member, then disarm the alarm.",
};

/** @param {Member[]} members @param {string} id hexadecimal */
const nameOf = (members, id) => members.find((member) => hex(member.ID) === id)?.name || id;

/** @param {bigint | number} count */
const entries = (count) => `${number(count)} ${Number(count) === 1 ? "entry" : "entries"}`;

/** @param {string} title @param {string} value @param {(Node | string)[]} details */
function card(title, value, ...details) {
  return h("div", { class: "card", role: "group", "aria-label": title },
    h("div", { class: "muted" }, title), h("div", { class: "figure" }, value), h("div", { class: "muted" }, ...details));
}

/** The second limit of the keys, beside the quota. @param {Metrics | undefined} metrics */
function keyMemory(metrics) {
  const [used, limit] = ["used", "limit"].map((name) => select(metrics, `quorate_memory_${name}_bytes`, { share: "keys" })[0]?.value);
  if (!limit) return [];
  const limits = { "aria-label": "Share of the memory", max: `${limit}`, high: `${0.7 * limit}`, value: `${used}` };
  return [card("Memory of keys", `${size(used)} of ${size(limit)}`, h("meter", limits), "key index and leases")];
}

/** @param {Status} status @param {Member[]} members @param {Metrics | undefined} metrics */
function summary(status, members, metrics) {
  const [used, quota] = [Number(status.dbSize ?? 0), Number(status.dbSizeQuota ?? 0)];
  const limits = { "aria-label": "Share of the quota", max: `${quota}`, high: `${0.8 * quota}`, value: `${used}` };
  const unapplied = BigInt(status.raftIndex ?? 0) - BigInt(status.raftAppliedIndex ?? 0);
  const [keys] = select(metrics, "etcd_debugging_mvcc_keys_total");
  return [
    card("Leader", status.leader ? nameOf(members, hex(status.leader)) : "None", `term ${number(status.raftTerm)}`),
    card("Revision", number(status.header.revision), keys ? `keys: ${number(keys.value)}` : ""),
    card("Not yet applied here", entries(unapplied > 0 ? unapplied : 0), `of ${number(status.raftIndex)} committed`),
    card("Size", quota > 0 ? `${size(used)} of ${size(quota)}` : `${size(used)}, no quota`,
      quota > 0 ? h("meter", limits) : "", `${size(Number(status.dbSizeInUse ?? 0))} in use`),
    ...keyMemory(metrics),
  ];
}

/** @param {Status} status @param {Member[]} members @param {Metrics | undefined} metrics */
function memberTable(status, members, metrics) {
  const own = status.header.member_id;
  const rows = [...members].sort((a, b) => (a.name ?? "").localeCompare(b.name ?? "")).map((member) => {
    const id = hex(member.ID);
    const connected = select(metrics, "etcd_network_active_peers", { Remote: id })[0]?.value;
    const lag = select(metrics, "quorate_follower_lag_entries", { To: id })[0]?.value;
    const link = connected ? h("span", { class: "good" }, "connected") : h("span", { class: "bad" }, "not connected");
    const voter = member.ID === status.leader ? h("strong", {}, "leader") : status.leader ? "follower" : "voter";
    return [
      member.name || h("span", { class: "muted" }, "not started"),
      h("code", {}, id),
      member.isLearner ? "learner" : voter,
      member.ID === own ? "this member" : metrics ? link : "unknown",
      member.ID === status.leader ? "–" : Number.isFinite(lag) ? entries(lag) : h("span", { class: "muted" }, "unknown"),
      (member.clientURLs ?? []).join(" "),
      (member.peerURLs ?? []).join(" "),
    ];
  });
  return [
    table(["Name", "ID", "Role", "Connection", "Lag", "Client URLs", "Peer URLs"], rows),
    note(status.leader === own
      ? "Lag is the number of committed entries that a member has not confirmed to the leader."
      : "Only the leader knows the lag of the members: open its console to see it."),
  ];
}

/** @param {Metrics} metrics @param {Member[]} members */
function alarmTable(metrics, members) {
  const rows = select(metrics, "etcd_debugging_server_alarms").filter((alarm) => alarm.value > 0).map(({ labels }) =>
    [h("strong", { class: "bad" }, labels.alarm_type), nameOf(members, labels.server_id), ALARMS[labels.alarm_type] ?? ""]);
  return rows.length ? table(["Alarm", "Member", "Meaning"], rows) : h("p", { class: "good" }, "No alarms.");
}

/** @param {HTMLElement} root @param {AbortSignal} signal */
export function show(root, signal) {
  const [source, problems, alarms, list] = [note("Loading…"), h("div", {}), h("div", { "aria-live": "polite" }), h("div", {})];
  const [cards, plots] = [h("div", { class: "cards" }), h("div", { class: "plots" })];
  root.append(h("h1", {}, "Cluster"), source, problems, cards, section("Alarms", alarms), section("Members", list),
    h("h2", {}, "Requests to this member"), plots, note("Reads of keys, and writes to the log, from their arrival until the "
      + "result is known. The percentile is rounded up to a power of two, at least 1 ms and at most 8 s."));
  const addRates = plot(plots, "Requests per second", ["Reads", "Writes", "Failed"], signal);
  const addLatencies = plot(plots, "Latency in milliseconds", ["Mean", "99th percentile"], signal);
  /** @type {Metrics | undefined} */
  let previous;

  repeat(INTERVAL_MILLIS, signal, async () => {
    /** @type {HTMLElement[]} */
    const alerts = [];
    /** @param {string} what @returns {(error: unknown) => undefined} */
    const report = (what) => (error) => void alerts.push(failure(what, error));
    /** @type {[Status, {members: Member[]}] | undefined} */
    const state = await Promise.all([call("/v3/maintenance/status", {}, signal), call("/v3/cluster/member/list", {}, signal)])
      .catch(report("read the status of this member"));
    const metrics = await readMetrics(signal).catch(report("read the metrics of this member"));
    if (signal.aborted) return;

    // Figures that could not be read are removed: an old leader or "No alarms" would mislead.
    const [status, { members }] = state ?? [undefined, { members: [] }];
    if (status && !status.leader) alerts.push(failure("serve writes", "This member knows no leader: an election needs a majority of the voters."));
    const full = status?.errors?.find((error) => error.includes("share of the memory"));
    if (full) alerts.push(failure("store all new keys", `On this member, ${full}.`));
    source.textContent = status
      ? `Cluster ${hex(status.header.cluster_id)}, as seen by ${nameOf(members, hex(status.header.member_id))} (etcd API ${status.version}).`
      : "";
    update(problems, ...alerts);
    update(cards, ...(status ? summary(status, members, metrics) : []));
    update(list, ...(status ? memberTable(status, members, metrics) : [note("Unknown.")]));
    update(alarms, metrics ? alarmTable(metrics, members) : note("Unknown."));
    const { rates, latencies } = previous && metrics ? traffic(previous, metrics) : { rates: [null, null, null], latencies: [null, null] };
    addRates(Date.now() / 1000, rates);
    addLatencies(Date.now() / 1000, latencies);
    previous = metrics;
  });
}
