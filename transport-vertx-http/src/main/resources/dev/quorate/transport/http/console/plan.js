// An import, a copy or a rename as a plan, which one transaction applies. Keys and values are Base64.

import { call } from "./api.js";
import { fromBase64, toBase64 } from "./bytes.js";
import { isRefusal, size } from "./dom.js";
import { rangeOf } from "./store.js";

/** @typedef {import("./store.js").Range} Range */
/** @typedef {import("./store.js").Stored} Stored */
/** @typedef {{key: string, value: string, source?: Stored, old?: Stored}} Entry `old` is what the target has now. */
/** @typedef {Entry & {kind: "new" | "changed" | "equal" | "skipped", reason?: string}} Step */
/** @typedef {{entries: Entry[], rename: boolean, empty?: Range}} Plan `empty` is a folder without keys that has all targets. */
/** @typedef {{steps: Step[], count: number, request?: object, obstacle?: string}} Change `count` keys are written or moved. */

/** The default of --max-txn-ops. A nested transaction shares it with its parent, so 64 groups of 64 puts fit. */
const OPERATIONS_MAX = 128;
const GROUP = OPERATIONS_MAX / 2;
/** The most data that the page holds for one export, import or copy. */
export const BYTES_MAX = 32 << 20;
const PAGE_BYTES = 2 << 20;
const PAGE_KEYS_MAX = 500;

/** Thrown for more data than the console handles. */
export class TooLarge extends Error {
  constructor() {
    super(`The console handles at most ${size(BYTES_MAX)} at once.`);
  }
}

/** @template T @param {T[]} items @param {number} length */
const chunks = (items, length) => Array.from({ length: Math.ceil(items.length / length) }, (_, i) => items.slice(i * length, (i + 1) * length));

/** @param {{key: string, value?: string}[]} keys */
const bytesOf = (keys) => keys.reduce((sum, { key, value = "" }) => sum + 0.75 * (key.length + value.length), 0);

/**
 * Passes on the keys of a range in pages, all at one revision, and returns that revision.
 * @param {Range} range @param {AbortSignal} signal @param {(page: Stored[]) => void} onPage
 */
export async function readAll(range, signal, onPage) {
  for (let key = range.key, revision = "0", limit = 4; ; ) {
    const { kvs = [], more, header } = await call("/v3/kv/range", { ...range, key, revision, limit }, signal);
    if (revision === "0") revision = header.revision;
    onPage(kvs);
    if (!more) return revision;
    key = btoa(`${atob(kvs.at(-1).key)}\0`);
    limit = Math.min(2 * limit, PAGE_KEYS_MAX, Math.ceil((limit * PAGE_BYTES) / bytesOf(kvs)));
  }
}

/**
 * Reads the targets at one revision.
 * @param {Entry[]} entries @param {Uint8Array} folder of all targets @param {boolean} rename @param {string} revision
 * @param {AbortSignal} signal
 * @returns {Promise<Plan>}
 */
async function readTargets(entries, folder, rename, revision, signal) {
  const range = rangeOf(folder);
  if (entries.length > OPERATIONS_MAX) {
    // A user may have permission for the keys, but not for their whole folder.
    const found = await call("/v3/kv/range", { ...range, revision, count_only: true }, signal).catch((error) => (isRefusal(error) ? undefined : Promise.reject(error)));
    if (found && !Number(found.count ?? 0)) return { entries, rename, empty: range };
  }
  let bytes = 0;
  for (const part of chunks(entries, GROUP)) {
    const { responses, header } = await call("/v3/kv/txn", { success: part.map(({ key }) => ({ request_range: { key, revision } })) }, signal);
    if (revision === "0") revision = header.revision;
    part.forEach((entry, i) => (entry.old = responses[i].response_range.kvs?.[0]));
    if ((bytes += bytesOf(part.flatMap(({ old }) => old ?? []))) > 2 * BYTES_MAX) throw new TooLarge();
  }
  return { entries, rename };
}

/** @param {Entry[]} entries with distinct keys @param {AbortSignal} signal */
export function planImport(entries, signal) {
  let folder = atob(entries[0]?.key ?? "").replace(/[^/]*$/, "");
  for (const { key } of entries) {
    const name = atob(key);
    while (!name.startsWith(folder)) folder = folder.slice(0, folder.slice(0, -1).lastIndexOf("/") + 1);
  }
  return readTargets(entries, fromBase64(btoa(folder)), false, "0", signal);
}

/**
 * @param {Uint8Array} from @param {Uint8Array} to @param {boolean} folder whether both are prefixes
 * @param {boolean} rename @param {AbortSignal} signal
 */
export async function planCopy(from, to, folder, rename, signal) {
  const [start, target] = [from, to].map((name) => atob(toBase64(name)));
  if (folder ? start.startsWith(target) || target.startsWith(start) : start === target) {
    throw new Error(`Source and target must not overlap. Choose ${folder ? "a folder that is neither within the source nor above it" : "another name"}.`);
  }
  /** @type {Entry[]} */
  const entries = [];
  let bytes = 0;
  const revision = await readAll(folder ? rangeOf(from) : { key: toBase64(from) }, signal, (page) => {
    entries.push(...page.map((source) => ({ key: btoa(target + atob(source.key).slice(start.length)), value: source.value ?? "", source })));
    if (rename && entries.length > GROUP) {
      throw new Error(`A rename takes at most ${GROUP} keys, because one transaction must compare each source and each target. Rename smaller folders.`);
    }
    if ((bytes += bytesOf(page)) > BYTES_MAX) throw new TooLarge();
  });
  return readTargets(entries, to, rename, revision, signal);
}

/** @param {Entry} entry @param {boolean} overwrite @returns {Step} */
function stepOf(entry, overwrite) {
  const { source, old, value } = entry;
  // A put without the lease would make a lock permanent.
  if (source?.lease || old?.lease) return { ...entry, kind: "skipped", reason: `the ${source?.lease ? "source" : "target"} has a lease` };
  if (!old || (old.value ?? "") === value) return { ...entry, kind: old ? "equal" : "new" };
  return overwrite ? { ...entry, kind: "changed" } : { ...entry, kind: "skipped", reason: "the target keeps its value" };
}

/** @param {string} key @param {Stored | undefined} stored */
const unchanged = (key, stored) => ({ key, target: "MOD", result: "EQUAL", mod_revision: stored?.mod_revision ?? "0" });

/**
 * Returns what happens to each key, and the transaction or the reason why there is none. All comparisons are at the
 * top level, because a nested one would stop only its own puts.
 * @param {Plan} plan @param {boolean} overwrite
 * @returns {Change}
 */
export function decide({ entries, rename, empty }, overwrite) {
  const steps = entries.map((entry) => stepOf(entry, overwrite));
  const written = steps.filter(({ kind }) => kind === "new" || kind === "changed");
  const puts = written.map(({ key, value }) => ({ request_put: { key, value } }));
  const count = puts.length;
  if (rename) {
    // An equal target is compared too: after the deletion, it has the only copy.
    const compare = steps.flatMap(({ key, old, source }) => [unchanged(key, old), unchanged(source?.key ?? "", source)]);
    const deletions = steps.filter(({ kind }) => kind !== "skipped").map(({ source }) => ({ request_delete_range: { key: source?.key } }));
    return { steps, count: deletions.length, request: { compare, success: [...puts, ...deletions] } };
  }
  if (count <= OPERATIONS_MAX) return { steps, count, request: { compare: written.map(({ key, old }) => unchanged(key, old)), success: puts } };
  if (empty && count <= GROUP * GROUP) {
    const success = chunks(puts, GROUP).map((group) => ({ request_txn: { success: group } }));
    return { steps, count, request: { compare: [{ ...empty, target: "CREATE", result: "EQUAL", create_revision: "0" }], success } };
  }
  const [keys, nested] = [count, GROUP * GROUP].map((number) => number.toLocaleString("en"));
  return { steps, count, obstacle: `This would write ${keys} keys. One transaction takes at most ${OPERATIONS_MAX}, or ${nested} if their folder is empty.` };
}

/**
 * Returns the revision of the change, or undefined if a comparison has failed and nothing was written.
 * A browser silently repeats a request whose connection breaks, and the repetition then fails because of the first
 * attempt. So a failure reads one key of the change, and throws if that key is as the change would leave it.
 * @param {Change} change
 * @returns {Promise<string | undefined>}
 */
export async function apply({ steps, request }) {
  const put = steps.find(({ kind }) => kind === "new" || kind === "changed");
  const key = (put ?? steps.find(({ kind }) => kind === "equal")?.source)?.key;
  const { succeeded, header, responses } = await call("/v3/kv/txn", { ...request, failure: key ? [{ request_range: { key } }] : [] });
  if (succeeded) return header.revision;
  const now = responses?.[0].response_range.kvs?.[0];
  if (key && (now && (now.value ?? "")) === put?.value) {
    throw new Error("Keys have changed since the preview, perhaps through this change: a browser repeats a request whose connection breaks.");
  }
  return undefined;
}
