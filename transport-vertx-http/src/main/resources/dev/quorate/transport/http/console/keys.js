// The view of keys: a tree that is open along one prefix and shows one page below it, beside the chosen key.

import { display, fromBase64, parse, toBase64 } from "./bytes.js";
import { afterClick, button, fill, h, isRefusal, problem } from "./dom.js";
import { askToDelete, editors, keysText, openEditor } from "./edit.js";
import { showKey } from "./key.js";
import { follow, rangeOf, readableRanges, readPage, SLASH } from "./store.js";

/** @typedef {import("./store.js").Range} Range */

const INDENT_LEVELS = 8;

/** @param {Uint8Array} key */
const folderOf = (key) => key.slice(0, key.lastIndexOf(SLASH) + 1);

/**
 * Moves through the rows with the arrow keys. Only one row is a stop of the Tab key.
 * @param {HTMLElement} tree
 */
function moveByKeyboard(tree) {
  tree.addEventListener("focusin", ({ target }) => tree.querySelectorAll("a").forEach((row) => (row.tabIndex = row === target ? 0 : -1)));
  tree.addEventListener("keydown", (event) => {
    const rows = [...tree.querySelectorAll("a")];
    const at = rows.findIndex((row) => row === event.target);
    const open = rows.filter((row) => row.classList.contains("open"));
    const focus = { ArrowDown: rows[at + 1], ArrowUp: rows[at - 1], Home: rows[0], End: rows.at(-1) }[event.key];
    const click = { ArrowRight: rows[at], ArrowLeft: open.at(-2) ?? open[0] }[event.key];
    if (event.altKey || event.metaKey || !(focus ?? click)) return;
    event.preventDefault();
    (focus ?? click)?.focus();
    click?.click();
  });
}

/**
 * @param {HTMLElement} root
 * @param {AbortSignal} signal
 * @param {URLSearchParams} parameters `key` and `prefix`, both optional
 */
export function show(root, signal, parameters) {
  /** @type {Uint8Array} */
  let key = parse(parameters.get("key") ?? "");
  /** @type {Uint8Array} */
  let prefix = parameters.has("prefix") ? parse(parameters.get("prefix") ?? "") : folderOf(key);
  /** @type {Range | undefined} A range that the user may read, if it is not that of a prefix. */
  let within;
  let listing = new AbortController();
  let showing = new AbortController();
  const search = h("input", { type: "search", class: "mono", placeholder: "Search by prefix", "aria-label": "Prefix", spellcheck: "false" });
  const tree = h("div", { class: "tree", role: "navigation", "aria-label": "Keys" });
  const failure = h("div");
  const footer = h("div", { class: "actions" }, h("span", { class: "muted" }));
  const detail = h("section", { class: "card", "aria-label": "Key" });

  const address = (to = prefix, chosen = key) => `#/keys?${new URLSearchParams({ prefix: display(to), key: display(chosen) })}`;
  const remember = () => address() === location.hash || history.pushState(null, "", address());

  /** @param {Uint8Array} to */
  function browse(to) {
    prefix = to;
    search.value = display(prefix);
    remember();
    list([]);
  }

  /** @param {Uint8Array} chosen empty for none */
  function choose(chosen) {
    key = chosen;
    showing.abort();
    showing = new AbortController();
    for (const row of tree.querySelectorAll("a")) row.ariaCurrent = row.dataset.id === `key ${toBase64(key)}` ? "true" : null;
    const editor = editors.get("");
    if (key.length) showKey(detail, key, AbortSignal.any([signal, showing.signal]));
    else if (editor) fill(detail, h("h2", {}, "New key"), editor);
    else fill(detail, h("p", { class: "muted empty" }, "Choose a key to see its value and history. The arrow keys move through the tree."));
  }

  function create() {
    if (!editors.has("")) openEditor(undefined, display(prefix));
    choose(new Uint8Array());
    remember();
    const name = detail.querySelector("input");
    name?.focus();
    name?.setSelectionRange(name.value.length, name.value.length);
  }

  /**
   * @param {"key" | "folder" | "open"} kind
   * @param {Uint8Array} target
   * @param {string} label
   * @param {number} depth
   * @param {bigint} [count]
   */
  function row(kind, target, label, depth, count) {
    const leaf = kind === "key";
    const id = `${leaf ? "key" : "folder"} ${toBase64(target)}`;
    const link = h(
      "a",
      { class: kind, href: leaf ? address(prefix, target) : address(target), "data-id": id, title: display(target), tabindex: -1 },
      h("span", {}, label),
      count !== undefined && h("small", { class: "muted" }, count.toLocaleString("en")),
    );
    if (id === `key ${toBase64(key)}`) link.ariaCurrent = "true";
    link.style.setProperty("--depth", `${Math.min(depth, INDENT_LEVELS)}`);
    link.onclick = (event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      if (!target.length) within = undefined;
      if (!leaf) return browse(target);
      choose(target);
      remember();
    };
    return link;
  }

  /** Returns the rows of the folders that lead to the prefix. */
  function path() {
    const ends = [...prefix.keys()].filter((i) => prefix[i] === SLASH).map((i) => i + 1);
    const folders = ends.map((end, i) => row("open", prefix.slice(0, end), display(prefix.slice(ends[i - 1], end)), i + 1));
    return [row("open", new Uint8Array(), "All keys", 0), ...folders];
  }

  /** @param {HTMLElement[]} rows */
  function drawTree(rows) {
    fill(tree, rows);
    if (!tree.contains(document.activeElement)) (rows.find((link) => link.ariaCurrent) ?? rows[0]).tabIndex = 0;
  }

  /** @param {Range} range */
  function offer(range) {
    const start = fromBase64(range.key);
    if (!range.range_end) return button(display(start), () => (choose(start), remember()));
    const whole = rangeOf(start).range_end === range.range_end;
    const end = range.range_end === "AA==" ? "the end" : display(fromBase64(range.range_end));
    return button(whole ? `${display(start)}*` : `${display(start)} up to ${end}`, () => {
      within = whole ? undefined : range;
      browse(whole ? start : new Uint8Array());
      tree.querySelector("a")?.focus();
    });
  }

  /** @param {string[]} starts the first key of each page after the first one, up to the page to show */
  function list(starts) {
    listing.abort();
    listing = new AbortController();
    const current = AbortSignal.any([signal, listing.signal]);
    const all = rangeOf(prefix, within);
    const range = { ...all, key: starts.at(-1) ?? all.key };
    /** @type {bigint | undefined} */
    let seen;
    drawTree(path());
    fill(failure);
    footer.firstElementChild?.replaceChildren("Loading…");
    footer.querySelector(".delete")?.remove(); // it has the range of the previous prefix
    footer.ariaBusy = "true";
    /** @param {string[]} to */
    const turn = (to) => () => footer.ariaBusy || list(to);

    async function read() {
      const { entries, count, next, revision } = await readPage(prefix, range, current);
      await afterClick();
      current.throwIfAborted();
      const above = path();
      const rows = entries.map((entry) => {
        const label = display(entry.key.slice(folderOf(prefix).length)) || display(entry.key);
        const link = row(entry.folder ? "folder" : "key", entry.key, label, above.length, entry.folder ? entry.count : undefined);
        link.classList.toggle("changed", !entry.folder && entry.modified > (seen ?? revision));
        return link;
      });
      seen = revision;
      drawTree([...above, ...rows]);
      fill(failure);
      footer.ariaBusy = null;
      const paged = starts.length > 0 || next !== undefined;
      fill(
        footer,
        h("span", { class: "muted", role: "status" }, starts.length ? `Page ${starts.length + 1}` : keysText(count), within && " in your range"),
        paged && button("Previous", turn(starts.slice(0, -1)), { disabled: !starts.length }),
        paged && button("Next", turn([...starts, next ?? ""]), { disabled: !next }),
        count > 0n && prefix.length > 0 && button("Delete all…", () => askToDelete(all, display(prefix), signal), { class: "delete" }),
      );
      return revision;
    }

    follow(range, current, read, async (error) => {
      fill(failure, problem(error));
      if (!seen) fill(footer, h("span", { class: "muted" }));
      if (!isRefusal(error)) return;
      const ranges = await readableRanges(current).catch(() => []); // the refusal is on the screen already
      if (ranges.length && !current.aborted) failure.append(h("p", {}, "You may read:"), h("div", { class: "actions mono" }, ranges.map(offer)));
    });
  }

  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    within = undefined;
    browse(parse(search.value));
  }

  detail.addEventListener("done", (event) => {
    if (key.length) return;
    const created = /** @type {CustomEvent<Uint8Array | null>} */ (event).detail;
    choose(created ?? key);
    if (created) browse(folderOf(created));
    search.focus();
  });
  moveByKeyboard(tree);
  search.value = display(prefix);
  const top = h("form", { class: "actions", role: "search", onsubmit: submit }, search, button("New key", create, { class: "primary" }));
  fill(root, h("section", { class: "card browser" }, top, h("div", { class: "rows" }, tree, failure), footer), detail);
  choose(key);
  list([]);
}
