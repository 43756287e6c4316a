// Searches through keys. The API has no such call, so the page reads the keys and compares them.

import { callUpTo } from "./api.js";
import { display, fromBase64, parse, textOf, toBase64, utf8 } from "./bytes.js";
import { afterClick, button, fill, h, isRefusal } from "./dom.js";
import { keysText } from "./edit.js";
import { number } from "./parts.js";

/** @typedef {{key: string, value?: string}} KeyValue */
/** @typedef {{key: Uint8Array, excerpt?: string}} Match */

const PAGE_KEYS = 1000;
/** The server limits a response only by its number of keys. A larger one is dropped, and read again in smaller pages. */
const PAGE_BYTES = 4 * 1024 * 1024;
/** A search pauses after so many further matches. */
const MATCHES = 100;
const EXCERPT_CHARACTERS = 20;

/**
 * Reads a range page by page, and keeps no page. Says how far it has come, and lets the user stop and continue it.
 * @param {import("./store.js").Range & {keys_only: boolean}} range
 * @param {string} scope follows "found in 5 keys", and says which keys these are
 * @param {HTMLElement} footer gets the progress and the button
 * @param {AbortSignal} signal
 * @param {(page: KeyValue[]) => number} onPage returns the number of matches
 * @param {(error: unknown) => void} onFailure
 */
export function scan(range, scope, footer, signal, onPage, onFailure) {
  const status = h("span", { class: "muted search-status", role: "status" });
  const progress = h("progress", { "aria-label": "Keys searched" });
  let [from, searched, total, found, limit] = [range.key, 0, 0, 0, range.keys_only ? PAGE_KEYS : 1];

  /** @param {string} state of a search that has not reached the end */
  function report(state) {
    const result = `${number(found)} found in ${from ? `${number(searched)} of ` : ""}${keysText(BigInt(total))}${scope}`;
    status.textContent = !from ? result : searched ? `${state}: ${result}` : `${state}: no keys searched yet`;
  }

  async function run() {
    const stop = new AbortController();
    const both = AbortSignal.any([signal, stop.signal]);
    let refused = false;
    report("Searching");
    fill(footer, status, progress, button("Stop", () => stop.abort(), { "data-id": "search" }));
    try {
      for (const enough = found + MATCHES; from && found < enough; ) {
        const { response, bytes } = await callUpTo("/v3/kv/range", { ...range, key: from, limit }, limit > 1 ? PAGE_BYTES : Infinity, both);
        await afterClick();
        both.throwIfAborted();
        limit = !response ? 1 : bytes < PAGE_BYTES / 3 ? Math.min(2 * limit, PAGE_KEYS) : limit;
        if (!response) continue;
        /** @type {{kvs?: KeyValue[], count?: string, more?: boolean}} */
        const { kvs = [], count = "0", more } = response;
        found += onPage(kvs);
        total = searched + Number(count);
        searched += kvs.length;
        from = more ? btoa(`${atob(kvs[kvs.length - 1].key)}\0`) : "";
        progress.value = more ? searched / total : 1;
        report("Searching");
      }
    } catch (error) {
      refused = isRefusal(error);
      if (!both.aborted) onFailure(error);
    }
    report("Not finished");
    if (!signal.aborted) fill(footer, status, from !== "" && !refused && button("Search further", run, { "data-id": "search" }));
  }
  run();
}

/** @param {Uint8Array} bytes */
const folded = (bytes) => (textOf(bytes) ?? display(bytes)).toLowerCase().normalize();

/**
 * Returns a function that selects the keys whose name or value contains a text, in any case.
 * @param {string} part may have escapes
 * @returns {(page: KeyValue[]) => Match[]}
 */
export function matcher(part) {
  const bytes = parse(part);
  const forms = [part.toLowerCase(), folded(bytes)];
  const literals = [part, textOf(bytes) ?? part].map((text) => text.normalize().replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
  const pattern = new RegExp(literals.join("|"), "iu");
  const binary = atob(toBase64(bytes));
  const lenient = new TextDecoder(); // a binary value may contain text

  /** Returns the first match with the text around it. @param {string} value */
  function excerptOf(value) {
    const text = lenient.decode(fromBase64(value)).normalize();
    const match = pattern.exec(text);
    if (!match) return atob(value).includes(binary) ? display(bytes) : undefined;
    const [start, end] = [Math.max(0, match.index - EXCERPT_CHARACTERS), match.index + match[0].length + EXCERPT_CHARACTERS];
    return `${start ? "…" : ""}${display(utf8(text.slice(start, end).replace(/\s+/g, " ").trim()))}${end < text.length ? "…" : ""}`;
  }

  return (page) => page.flatMap((stored) => {
    const [key, excerpt] = [fromBase64(stored.key), stored.value && excerptOf(stored.value)];
    return excerpt || forms.some((form) => folded(key).includes(form)) ? [{ key, excerpt }] : [];
  });
}

/** Names the keys of a search. @param {Uint8Array} prefix */
export const scopeOf = (prefix) => (prefix.length ? ` with the prefix ${display(prefix)}` : "");
