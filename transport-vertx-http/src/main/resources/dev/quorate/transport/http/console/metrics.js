// Reads /metrics, and derives rates and latencies from two readings.

/** @typedef {{labels: Record<string, string>, value: number}} Sample */
/** @typedef {{seconds: number, samples: Map<string, Sample[]>}} Metrics */

const REQUESTS = "etcd_server_request_duration_seconds";
const TIMEOUT_MILLIS = 20_000;
const READS = ["Range", "ReadonlyTxn"];

/** @param {AbortSignal} signal @returns {Promise<Metrics>} */
export async function readMetrics(signal) {
  const response = await fetch("../metrics", { signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MILLIS)]) })
    .catch((cause) => Promise.reject(new Error("The member does not answer.", { cause })));
  if (!response.ok) throw new Error(`The member answered with status ${response.status}.`);
  const samples = new Map();
  for (const [, name, labels = "", value] of (await response.text()).matchAll(/^((?:etcd|quorate)_\w+)(?:\{(.*)\})? (\S+)$/gm)) {
    if (!samples.has(name)) samples.set(name, []);
    const pairs = [...labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map((match) => match.slice(1));
    samples.get(name).push({ labels: Object.fromEntries(pairs), value: Number(value) });
  }
  return { seconds: Date.now() / 1000, samples };
}

/** @param {Metrics | undefined} metrics @param {string} name @param {Record<string, string>} labels */
export function select(metrics, name, labels = {}) {
  const wanted = Object.entries(labels);
  return (metrics?.samples.get(name) ?? []).filter((sample) => wanted.every(([key, value]) => sample.labels[key] === value));
}

/**
 * Returns the requests that ended between two readings, per second, and their latencies in milliseconds. The
 * percentile is the upper bound of its bucket; beyond the last bound it is that bound. Null stands for no value.
 * @param {Metrics} before @param {Metrics} after
 * @returns {{rates: (number | null)[], latencies: (number | null)[]}} reads, writes, failures; mean, 99th percentile
 */
export function traffic(before, after) {
  /** @param {string} suffix @param {(labels: Record<string, string>) => boolean} wanted */
  const growth = (suffix, wanted = () => true) => {
    const [from, to] = [before, after].map((metrics) => select(metrics, REQUESTS + suffix)
      .reduce((sum, sample) => sum + (wanted(sample.labels) ? sample.value : 0), 0));
    return to - from;
  };
  const all = growth("_count");
  const reads = growth("_count", (labels) => READS.includes(labels.type));
  const counts = [reads, all - reads, growth("_count", (labels) => labels.success === "false")];
  const seconds = after.seconds - before.seconds;
  if (seconds <= 0 || counts.some((count) => count < 0)) return { rates: [null, null, null], latencies: [null, null] }; // a restart
  const bounds = [...new Set(select(after, `${REQUESTS}_bucket`).map((sample) => sample.labels.le))].filter((le) => le !== "+Inf");
  const bound = bounds.find((le) => growth("_bucket", (labels) => labels.le === le) >= 0.99 * all) ?? bounds.at(-1);
  return {
    rates: counts.map((count) => count / seconds),
    latencies: all === 0 ? [null, null] : [1000 * growth("_sum") / all, 1000 * Number(bound)],
  };
}
