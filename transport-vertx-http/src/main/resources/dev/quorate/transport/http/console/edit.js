// Changes of keys: the editor, the question before a deletion, and the way to undo it.

import { call, user } from "./api.js";
import { display, fromBase64, hex, invisibleIn, isBinary, shellWord, textOf, toBase64, utf8 } from "./bytes.js";
import { button, fill, h, modal, problem } from "./dom.js";
import { diffView, formatOf, indented } from "./format.js";
import { planDeletion, rangeOf, swap } from "./store.js";

/** Linux limits an argument of a command to 128 KiB. */
const ARGUMENT_BYTES_MAX = 100_000;

/**
 * Open editors by key, or by "" for a new key. They outlive the view, so that navigation loses no input.
 * @type {Map<string, HTMLFormElement>}
 */
export const editors = new Map();
addEventListener("beforeunload", (event) => {
  if ([...editors.values()].some((form) => form.dataset.changed)) event.preventDefault();
});

/** Returns whether a write that has failed may still take effect. @param {unknown} error */
const isUncertain = (error) => /does not answer|timed out|deadline exceeded|leader changed|server stopped|status 50[24]/.test(String(error));

/** @param {bigint} count */
export const keysText = (count) => `${count.toLocaleString("en")} ${count === 1n ? "key" : "keys"}`;

/**
 * Returns a text area for a value. It has only one kind of line end and no control characters, so it holds any
 * other value as hex. `read` throws if that is no valid hex.
 * @param {Uint8Array} initial
 * @param {(error: unknown) => void} onFailure
 */
function valueField(initial, onFailure) {
  const area = h("textarea", { rows: 12, spellcheck: "false", "aria-label": "Value" });
  const note = h("p", { class: "muted" });
  const tools = h("span", { class: "actions" });
  /** @type {string | undefined} The end of a line, or undefined for hex. */
  let end;

  function read() {
    if (end) return utf8(area.value.replaceAll("\n", end));
    const wrong = area.value.split(/\s+/).find((word) => word.length % 2 || /[^0-9a-f]/i.test(word));
    if (wrong) throw new Error(`“${wrong.slice(0, 20)}” is not hex. Write each byte as two digits, such as 0a.`);
    return Uint8Array.from(area.value.match(/\S\S/g) ?? [], (digits) => parseInt(digits, 16));
  }

  /** @param {string} label @param {() => void} action */
  const tool = (label, action) => button(label, () => Promise.resolve().then(action).then(() => area.focus(), onFailure));

  /** Returns whether the value is shown as text. @param {Uint8Array} bytes @param {boolean} asText if possible */
  function write(bytes, asText) {
    const text = textOf(bytes) ?? "";
    const lines = text.replaceAll("\r\n", "\n");
    end = ["\n", "\r\n"].find((each) => asText && !isBinary(bytes) && !lines.includes("\r") && lines.replaceAll("\n", each) === text);
    area.value = end ? lines : Array.from(bytes, (byte, i) => hex(byte) + (i % 16 === 15 ? "\n" : " ")).join("");
    const invisible = invisibleIn(lines);
    const hint = `Lines end with ${end === "\n" ? "LF" : "CR LF"}.${invisible && ` Invisible characters: ${invisible}.`}`;
    fill(note, end ? hint : "Hex, with two digits for each byte.", " Ctrl+Enter saves.");
    fill(tools, end ? [tool("Edit as hex", () => write(read(), false)), tool("Indent JSON", indent)] : tool("Edit as text", () =>
      write(read(), true) || onFailure("As text, this value would change: it has invalid UTF-8, control characters or mixed line ends.")));
    return Boolean(end);
  }

  function indent() {
    const text = indented(read());
    if (!text) throw new Error("This value is not valid JSON.");
    area.value = (area.value.startsWith("\ufeff") ? "\ufeff" : "") + text + (area.value.endsWith("\n") ? "\n" : "");
  }

  write(initial, true);
  return { area, note, tools, read };
}

/**
 * Opens an editor. When it ends, it sends the event "done" up, with the key as its detail if it has saved one.
 * @param {string} id the key, or "" for a new key
 * @param {Uint8Array} start the value to begin with, or the prefix of a new key
 * @param {import("./store.js").Stored} [original] the version to replace, if the key exists
 */
export function openEditor(id, start, original) {
  const prefix = id ? "" : display(start);
  const name = h("input", { class: "mono", required: true, spellcheck: "false", value: prefix });
  // Only the prefix can have escapes: they would change a name that is typed, such as build\x64.
  const typedKey = () => (name.value.startsWith(prefix) ? Uint8Array.from([...start, ...utf8(name.value.slice(prefix.length))]) : utf8(name.value));
  const { area, note, tools, read } = valueField(id ? start : new Uint8Array(), (error) => fill(outcome, problem(error)));
  const outcome = h("div");
  let saving = false;
  let unsure = false;
  /** @type {string | undefined} The text that the user wants to save, although it is no JSON. */
  let accepted;

  /** @param {Uint8Array} [key] */
  function close(key) {
    editors.delete(id);
    form.dispatchEvent(new CustomEvent("done", { bubbles: true, detail: key }));
  }

  /** @param {import("./store.js").Stored | undefined} expected */
  async function save(expected) {
    if (saving) return;
    saving = area.readOnly = true;
    const key = id ? fromBase64(id) : typedKey();
    try {
      const [value, typed] = [read(), area.value];
      if (accepted !== typed && indented(fromBase64(expected?.value)) && !indented(value)) {
        const anyway = button("Save anyway", () => ((accepted = typed), save(expected)), { class: "danger" });
        return fill(outcome, problem("Not saved: the stored value is valid JSON, and yours is not."), anyway);
      }
      const { saved, current } = await swap(toBase64(key), value, expected);
      // An equal value may be that of an earlier attempt, whose answer was lost.
      if (saved || (unsure && current && (current.value ?? "") === toBase64(value))) return close(key);
      const theirs = fromBase64(current?.value);
      const change = current ? `changed this key at revision ${current.mod_revision}` : "deleted this key";
      fill(
        outcome,
        problem(`Not saved: ${original || !current ? `someone ${change}` : "this key exists already"}. Your text is still here.`),
        current && [h("p", {}, "From the stored value to yours:"), diffView(theirs, value, formatOf(theirs, value))],
        h("p", {}, button(current ? "Overwrite" : "Create it again, without a lease", () => save(current), { class: "danger" })),
      );
    } catch (error) {
      unsure ||= isUncertain(error);
      fill(outcome, problem(error), isUncertain(error) && h("p", {}, "The value may have been saved. It is safe to save again."));
    } finally {
      saving = area.readOnly = false;
    }
  }

  const form = h(
    "form",
    {},
    !id && h("label", {}, "Key", name),
    area,
    note,
    Boolean(id) && !original && h("p", {}, "Saving creates the key again, without a lease."),
    h("div", { class: "actions" }, h("button", { class: "primary" }, "Save"), button("Cancel", () => close()), tools),
    outcome,
  );
  name.oninput = () => fill(outcome); // a conflict was that of the previous name
  form.oninput = () => (form.dataset.changed = "true");
  form.onkeydown = (event) => {
    if (event.key !== "Enter" || event.isComposing) return;
    if (event.ctrlKey || event.metaKey) form.requestSubmit();
    else if (event.target === name) area.focus(); // the browser would submit the form, with an empty value
    else return;
    event.preventDefault();
  };
  form.onsubmit = (event) => {
    event.preventDefault();
    save(original);
  };
  editors.set(id, form);
}

/**
 * Shows the command that undoes a deletion. It only restores missing keys, so it keeps later writes. If no command
 * line can name exactly the deleted range, the command is a preview for a prefix that contains the range.
 * @param {import("./store.js").Range} range
 * @param {Uint8Array} name the key, or a prefix of all keys of the range
 * @param {{deleted: bigint, revision: bigint}} deletion
 * @param {string} client
 */
function showUndo(range, name, { deleted, revision }, client) {
  const key = name.slice(0, Math.min(ARGUMENT_BYTES_MAX, name.includes(0) ? name.indexOf(0) : name.length));
  const exact = key.length === name.length && range.key === toBase64(key) && (!range.range_end || range.range_end === rangeOf(key).range_end);
  const flags = `--rev ${revision - 1n} --only-deleted${range.range_end || !exact ? " --prefix" : ""}${exact ? " --yes" : ""}`;
  const dialog = modal("Deleted", h("div", {}, !deleted ? h("p", {}, "Another client had already deleted these keys.") : [
    h("p", {}, `Deleted ${keysText(deleted)} at revision ${revision}. To undo that, run this command in bash or zsh. Put any TLS flags before “rollback”.`),
    h("pre", { "aria-label": "Undo command" }, `${client} rollback ${flags} -- ${shellWord(key)}`),
    !exact && h("p", { class: "warn" }, "This prefix covers more than you deleted, so the command only lists the keys. To restore them, add --yes after --prefix."),
    h("p", { class: "muted" }, "It works until the next compaction, and lists the keys that it skips because of a lease. To keep the keys for longer, run ",
      h("span", { class: "mono" }, "quoratectl snapshot save FILE"), " now."),
  ]), button("Close", () => dialog.close()));
  dialog.classList.add("wide");
}

/**
 * Prefers an advertised URL, since the address of the page may be that of a proxy without gRPC. On another machine, a
 * loopback URL may lead to another cluster.
 * @param {string[]} urls
 */
function commandEndpoint(urls) {
  const local = /^unix|\/\/(localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\])(:|$)/;
  return urls.find((url) => url === location.origin) ?? urls.find((url) => !local.test(url))
    ?? (local.test(location.origin) ? urls[0] : undefined) ?? location.origin;
}

/** Returns the start of a command line that reaches this member as this user. */
export async function clientCommand() {
  const endpoint = await call("/v3/cluster/member/list", {})
    .then(({ header, members }) => members.find((/** @type {{ID: string}} */ one) => one.ID === header.member_id).clientURLs)
    .then(commandEndpoint)
    .catch(() => location.origin);
  return `quoratectl --endpoints ${shellWord(utf8(endpoint))}${user() ? ` --user ${shellWord(utf8(user() ?? ""))}` : ""}`;
}

/**
 * Says how many keys a range has, and deletes them if the user agrees. Asks again if keys were added meanwhile.
 * @param {import("./store.js").Range} range
 * @param {Uint8Array} name the key or the prefix
 * @param {AbortSignal} signal
 */
export async function askToDelete(range, name, signal) {
  const body = h("div", {}, h("p", { class: "muted" }, "Counting…"));
  const cancel = button("Cancel", () => dialog.close());
  const actions = h("div", { class: "actions" }, cancel);
  const dialog = modal("Delete", body, actions);
  signal.addEventListener("abort", () => dialog.close());
  const fail = (/** @type {unknown} */ error) => fill(body, problem(error));
  const client = clientCommand();

  /** @param {boolean} again */
  async function ask(again) {
    const { count, remove } = await planDeletion(range);
    const confirm = button(`Delete ${keysText(count)}`, () => {
      confirm.remove();
      cancel.focus();
      remove().then(async (deletion) => {
        if (!deletion) return ask(true).catch(fail);
        dialog.close();
        showUndo(range, name, deletion, await client);
      }, (error) =>
        fill(body, problem(error), isUncertain(error) && h("p", {}, "The keys may have been deleted.")));
    }, { class: "danger", disabled: !count });
    fill(
      body,
      again && problem("Nothing was deleted, because keys were created here after the count."),
      h("p", {}, `This removes ${keysText(count)}${range.range_end ? " with the prefix" : ":"} `, h("code", {}, display(name))),
    );
    actions.append(confirm);
  }
  await ask(false).catch(fail);
}
