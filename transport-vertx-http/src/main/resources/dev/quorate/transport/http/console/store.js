// What the view of keys reads and writes. Keys in requests and responses are Base64.

import { call, stream, user } from "./api.js";
import { fromBase64, prefixEnd, toBase64 } from "./bytes.js";
import { isRefusal } from "./dom.js";

/** @typedef {{key: string, range_end?: string}} Range */
/** @typedef {{key: string, value?: string, lease?: string, version: string, create_revision: string, mod_revision: string}} Stored */
/** @typedef {{key: Uint8Array, folder: boolean, count: bigint, modified: bigint}} Entry */
/** @typedef {{entries: Entry[], count: bigint, next: string | undefined, revision: bigint}} Page */

/** The most keys that are read for one page. */
const PAGE_KEYS = 100;
/** A large folder takes a request of its own, so a page of such folders is shorter. */
const PAGE_REQUESTS = 30;
export const SLASH = 0x2f;
/** A zero byte: the first key, and as the end of a range, no end. */
const ZERO = "AA==";

/**
 * Returns the range of the keys with a prefix.
 * @param {Uint8Array} prefix
 * @param {Range} [within] bounds of the result
 * @returns {Range}
 */
export function rangeOf(prefix, within) {
  const range = { key: toBase64(prefix) || ZERO, range_end: toBase64(prefixEnd(prefix)) };
  if (within && atob(within.key) > atob(range.key)) range.key = within.key;
  const end = within?.range_end ?? ZERO;
  if (end !== ZERO && (range.range_end === ZERO || atob(end) < atob(range.range_end))) range.range_end = end;
  return range;
}

/**
 * Reads one page of the keys and folders below a prefix, at one revision. It skips over each folder, and takes
 * the size of the folder from the counts of the keys that remain before and after it.
 * @param {Uint8Array} prefix
 * @param {Range} range the keys with that prefix, from the start of the page
 * @param {AbortSignal} signal
 * @returns {Promise<Page>}
 */
export async function readPage(prefix, range, signal) {
  /** @type {Page} */
  const page = { entries: [], count: 0n, next: range.key, revision: 0n };
  let counted = 0n;
  for (let budget = PAGE_KEYS, limit = 4, requests = 0; page.next; requests++) {
    if (requests === PAGE_REQUESTS) budget = 0;
    const size = budget ? { keys_only: true, limit: Math.min(limit, budget) } : { count_only: true };
    const response = await call("/v3/kv/range", { ...range, ...size, key: page.next, revision: `${page.revision}` }, signal);
    const remaining = BigInt(response.count ?? 0);
    page.revision ||= BigInt(response.header.revision);
    page.count ||= remaining;
    let last = page.entries.at(-1);
    if (last) last.count += page.count - remaining - counted;
    counted = page.count - remaining;
    if (!budget && remaining) break;
    for (const stored of response.kvs ?? []) {
      const whole = fromBase64(stored.key);
      const end = whole.indexOf(SLASH, prefix.length) + 1;
      const key = end ? whole.slice(0, end) : whole;
      if (last?.folder && toBase64(last.key) === toBase64(key)) last.count++;
      else page.entries.push((last = { key, folder: end > 0, count: 1n, modified: BigInt(stored.mod_revision) }));
      counted++;
      budget--;
    }
    page.next = last && response.more ? toBase64(last.folder ? prefixEnd(last.key) : Uint8Array.from([...last.key, 0])) : undefined;
    limit = last?.folder ? 1 : limit * 2;
  }
  return page;
}

/**
 * Returns a key as it was at a revision, or now.
 * @param {string} key
 * @param {AbortSignal} signal
 * @returns {Promise<{stored: Stored | undefined, revision: bigint}>}
 */
export async function readKey(key, signal, revision = 0n) {
  const response = await call("/v3/kv/range", { key, revision: `${revision}` }, signal);
  return { stored: response.kvs?.[0], revision: BigInt(response.header.revision) };
}

/**
 * Stores a value if the key is still as expected, and keeps its lease. Otherwise returns what the key is now.
 * @param {string} key
 * @param {Uint8Array} value
 * @param {Stored | undefined} expected
 * @returns {Promise<{saved: boolean, current: Stored | undefined}>}
 */
export async function swap(key, value, expected) {
  const response = await call("/v3/kv/txn", {
    compare: [{ key, target: "MOD", result: "EQUAL", mod_revision: expected?.mod_revision ?? "0" }],
    success: [{ request_put: { key, value: toBase64(value), ignore_lease: Boolean(expected) } }],
    failure: [{ request_range: { key } }],
  });
  return { saved: Boolean(response.succeeded), current: response.responses[0].response_range?.kvs?.[0] };
}

/**
 * Counts the keys of a range. `remove` deletes them, or returns false if a key has been created there since.
 * @param {Range} range
 */
export async function planDeletion(range) {
  const { count = 0, header } = await call("/v3/kv/range", { ...range, count_only: true });
  const compare = [{ ...range, target: "CREATE", result: "LESS", create_revision: `${BigInt(header.revision) + 1n}` }];
  const remove = async () => Boolean((await call("/v3/kv/txn", { compare, success: [{ request_delete_range: range }] })).succeeded);
  return { count: BigInt(count), remove };
}

/**
 * Returns the ranges that the roles of the user allow to read.
 * @param {AbortSignal} signal
 * @returns {Promise<Range[]>}
 */
export async function readableRanges(signal) {
  const ranges = new Map();
  for (const role of (await call("/v3/auth/user/get", { name: user() }, signal)).roles ?? []) {
    for (const { permType, key = ZERO, range_end } of (await call("/v3/auth/role/get", { role }, signal)).perm ?? []) {
      if (permType !== "WRITE") ranges.set(`${key} ${range_end}`, { key, range_end });
    }
  }
  return [...ranges.values()];
}

/**
 * Reads now and after each change of a range, until the signal aborts or the read is refused. The watch ends at
 * its first event and a pause follows, so a busy range costs little. A hidden tab has no watch, because a
 * browser opens only six connections to a member.
 * @param {Range} range
 * @param {AbortSignal} signal
 * @param {() => Promise<bigint>} read returns the revision that it has read
 * @param {(error: unknown) => unknown} onFailure
 */
export async function follow(range, signal, read, onFailure) {
  while (!signal.aborted) {
    const began = performance.now();
    let pause = 2000;
    try {
      const revision = await read();
      pause = Math.min(5000, Math.max(400, 3 * (performance.now() - began)));
      const over = new AbortController();
      const both = AbortSignal.any([signal, over.signal]);
      const ended = new Promise((resolve) => both.addEventListener("abort", resolve));
      document.addEventListener("visibilitychange", () => over.abort(), { signal: both });
      if (!document.hidden) {
        const create_request = { ...range, start_revision: `${revision + 1n}`, fragment: true };
        // If the watch fails, the next read tells why.
        await stream("/v3/watch", { create_request }, (m) => (m.events || m.canceled) && over.abort(), both).catch(() => undefined);
        over.abort();
      }
      if (!both.aborted) await ended;
    } catch (error) {
      if (!signal.aborted) onFailure(error);
      if (isRefusal(error)) return;
    }
    await new Promise((resolve) => setTimeout(resolve, began + pause - performance.now()));
  }
}
