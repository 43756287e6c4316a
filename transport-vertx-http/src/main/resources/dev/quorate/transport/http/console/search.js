// The search for a part of a name. The API has no such call, so the page reads the names and compares them.

import { call } from "./api.js";
import { display, fromBase64, parse, textOf, toBase64 } from "./bytes.js";
import { button, fill, h } from "./dom.js";
import { keysText } from "./edit.js";
import { number } from "./parts.js";

const PAGE_KEYS = 1000;
/** The search pauses after so many further matches. */
const MATCHES = 100;

/** @param {Uint8Array} bytes */
const folded = (bytes) => (textOf(bytes) ?? display(bytes)).toLowerCase().normalize();

/**
 * Reads the names of a range page by page, and passes on those that contain a text, in any case.
 * @param {import("./store.js").Range} range
 * @param {string} part may have escapes
 * @param {HTMLElement} footer gets the progress, and the button that stops or continues the search
 * @param {AbortSignal} signal
 * @param {(keys: Uint8Array[]) => void} onMatches
 * @param {(error: unknown) => void} onFailure
 */
export function searchNames(range, part, footer, signal, onMatches, onFailure) {
  const forms = [part.toLowerCase(), folded(parse(part))];
  const status = h("span", { class: "muted", role: "status" }, "Searching…");
  let [from, searched, found] = [range.key, 0, 0];

  async function run() {
    const stop = new AbortController();
    const both = AbortSignal.any([signal, stop.signal]);
    fill(footer, status, button("Stop", () => stop.abort(), { "data-id": "search" }));
    try {
      for (const enough = found + MATCHES; from && found < enough; ) {
        /** @type {{kvs?: {key: string}[], count?: string, more?: boolean}} */
        const { kvs = [], count = "0", more } = await call("/v3/kv/range", { ...range, key: from, keys_only: true, limit: PAGE_KEYS }, both);
        both.throwIfAborted();
        const keys = kvs.map(({ key }) => fromBase64(key));
        const matches = keys.filter((key) => forms.some((form) => folded(key).includes(form)));
        onMatches(matches);
        found += matches.length;
        const total = keysText(BigInt(searched) + BigInt(count));
        searched += keys.length;
        status.textContent = `${number(found)} found in ${more ? `${number(searched)} of ` : ""}${total}`;
        from = more ? toBase64(Uint8Array.from([...keys[keys.length - 1], 0])) : "";
      }
    } catch (error) {
      if (!both.aborted) onFailure(error);
      if (!searched) status.textContent = "No keys searched";
    }
    if (!signal.aborted) fill(footer, status, from !== "" && button("Search further", run, { "data-id": "search" }));
  }
  run();
}
