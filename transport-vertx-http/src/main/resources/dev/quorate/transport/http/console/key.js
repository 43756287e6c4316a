// One key: its value, its history and its editor.

import { display, fromBase64, toBase64 } from "./bytes.js";
import { afterClick, button, fill, h, problem, size } from "./dom.js";
import { askToDelete, editors, openEditor } from "./edit.js";
import { diffView, indented, valueView } from "./format.js";
import { follow, readKey } from "./store.js";

/** @typedef {import("./store.js").Stored} Stored */
/** @typedef {import("./format.js").Format} Format */

const HISTORY_STEP = 3;
/** @type {Format[]} */
const FORMATS = ["Text", "JSON", "Hex"];

/**
 * Returns rows for the latest changes of a key, back to its creation or to a compaction.
 * @param {Stored} stored
 * @param {Format} format
 * @param {number} length how many changes
 * @param {Map<string, Stored | undefined>} earlier the version before each revision, as far as it has been read
 * @param {AbortSignal} signal
 * @returns {Promise<{rows: HTMLElement[], more: boolean}>}
 */
async function readHistory(stored, format, length, earlier, signal) {
  const rows = [];
  /** @type {Stored | undefined} */
  let version = stored;
  while (version && rows.length < length) {
    /** @type {Stored} */
    const { key, value, mod_revision: revision, version: number } = version;
    let note = number === "1" && "The key was created.";
    try {
      if (!note && !earlier.has(revision)) earlier.set(revision, (await readKey(key, signal, BigInt(revision) - 1n)).stored);
    } catch (error) {
      if (!String(error).includes("has been compacted")) throw error;
      note = "Earlier versions have been compacted.";
    }
    version = earlier.get(revision);
    const change = version ? diffView(fromBase64(version.value), fromBase64(value), format) : h("p", { class: "muted" }, note);
    const whole = h("details");
    whole.addEventListener("toggle", () => whole.append(valueView(fromBase64(value), format)), { once: true });
    whole.append(h("summary", { "data-id": revision }, `Version ${number}`, h("span", { class: "muted" }, ` at revision ${revision}`)));
    rows.push(h("li", {}, whole, change));
  }
  return { rows, more: Boolean(version) };
}

/**
 * Shows a key and follows its changes. A change never touches an open editor.
 * @param {HTMLElement} root
 * @param {Uint8Array} bytes
 * @param {AbortSignal} signal
 */
export function showKey(root, bytes, signal) {
  const key = toBase64(bytes);
  const [failure, facts, tools, body, history] = ["", "facts", "actions tools", "", ""].map((name) => h("div", { class: name }));
  const earlier = new Map();
  /** @type {Stored | undefined} The latest version that was seen, also after a deletion. */
  let stored;
  /** @type {Format | undefined} */
  let chosen;
  let exists = false;
  let length = HISTORY_STEP;
  let drawings = 0;
  let following = new AbortController();

  function edit() {
    openEditor(stored);
    draw();
    body.querySelector("textarea")?.focus();
  }

  /** @param {Stored} stored */
  function factsOf({ value, version, create_revision, mod_revision, lease }) {
    const all = { Size: size(fromBase64(value).length), Version: version, "Created at revision": create_revision, "Changed at revision": mod_revision };
    const id = BigInt(lease ?? 0).toString(16);
    const leased = lease ? h("a", { href: `#/leases?lease=${id}` }, id) : "none";
    return Object.entries({ ...all, Lease: leased }).map(([name, fact]) => h("span", {}, h("small", { class: "muted" }, name), fact));
  }

  async function draw() {
    const drawing = ++drawings;
    const editor = editors.get(key);
    const value = fromBase64(stored?.value);
    const json = indented(value) !== undefined;
    const format = chosen && (json || chosen !== "JSON") ? chosen : json ? "JSON" : "Text";
    const absent = stored ? "This key has been deleted. Its last value follows." : "This key does not exist.";
    fill(facts, exists && stored ? factsOf(stored) : h("p", { class: "bad", role: "status" }, absent));
    if (!editor?.isConnected) fill(body, editor ?? (stored && valueView(value, format)));
    tools.hidden = Boolean(editor) || !stored;
    const choices = FORMATS.map((name) =>
      button(name, () => ((chosen = name), draw()), { "aria-pressed": `${name === format}`, disabled: name === "JSON" && !json }),
    );
    const remove = button("Delete…", () => askToDelete({ key }, display(bytes), signal));
    fill(tools, h("span", { class: "choices", role: "group", "aria-label": "Format" }, choices), exists && [button("Edit", edit), remove]);
    if (!stored) return;
    try {
      const { rows, more } = await readHistory(stored, format, length, earlier, signal);
      const older = more && button("Older versions", () => ((length += HISTORY_STEP), draw()));
      if (drawing === drawings) fill(history, h("h3", {}, "History"), h("ol", { class: "history" }, rows), older);
    } catch (error) {
      if (drawing === drawings) fill(history, problem(error), button("Read the history again", draw));
    }
  }

  /** @param {AbortSignal} signal */
  async function read(signal) {
    const { stored: current, revision } = await readKey(key, signal);
    await afterClick();
    signal.throwIfAborted();
    const changed = !drawings || current?.mod_revision !== (exists ? stored?.mod_revision : undefined);
    fill(failure);
    exists = Boolean(current);
    stored = current ?? stored;
    if (earlier.size > 10 * length) earlier.clear();
    if (changed) draw();
    return revision;
  }

  function followAnew() {
    following.abort();
    following = new AbortController();
    const current = AbortSignal.any([signal, following.signal]);
    follow({ key }, current, () => read(current), (error) => fill(failure, problem(error)));
  }

  body.addEventListener("done", () => {
    followAnew(); // the watch may be pausing, and the old value would look like a lost save
    draw();
    tools.querySelector("button")?.focus();
  });
  fill(body, editors.get(key));
  fill(root, h("h2", { class: "name" }, display(bytes)), failure, facts, tools, body, history);
  followAnew();
}
