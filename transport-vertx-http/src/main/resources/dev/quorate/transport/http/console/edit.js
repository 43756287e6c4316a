// Changes of keys: the editor, the question before a deletion, and the way to undo it.

import { call, user } from "./api.js";
import { display, fromBase64, hex, invisibleIn, isBinary, shellWord, textOf, toBase64, utf8 } from "./bytes.js";
import { button, fill, h, modal, problem } from "./dom.js";
import { diffView, indented } from "./format.js";
import { planDeletion, rangeOf, swap } from "./store.js";
import { languageOf, mistakeIn, tooLarge } from "./syntax.js";

/** Linux limits an argument of a command to 128 KiB. */
const ARGUMENT_BYTES_MAX = 100_000;
const LISTED_NAME_BYTES = 500;

/**
 * Open editors by key, or by "" for a new key. They outlive the view, so that navigation loses no input.
 * @type {Map<string, HTMLFormElement>}
 */
export const editors = new Map();
addEventListener("beforeunload", (event) => {
  if ([...editors.values()].some((form) => form.dataset.changed)) event.preventDefault();
});

/** Returns whether a write that has failed may still take effect. @param {unknown} error */
const isUncertain = (error) => /does not answer|timed out|deadline exceeded|leader changed|server stopped|space exceeded|status 50[24]/.test(String(error));

/** @param {bigint} count */
export const keysText = (count) => `${count.toLocaleString("en")} ${count === 1n ? "key" : "keys"}`;

/**
 * Returns a text area for a value. It has only one kind of line end and no control characters, so it holds any
 * other value as hex. `read` throws if that is no valid hex. A leading BOM stays outside, so that nothing is typed before it.
 * @param {Uint8Array} initial
 * @param {(error: unknown) => void} onFailure
 */
function valueField(initial, onFailure) {
  const area = h("textarea", { spellcheck: "false", "aria-label": "Value" });
  const note = h("p", { class: "muted" });
  const tools = h("span", { class: "actions" });
  /** @type {string | undefined} The end of a line, or undefined for hex. */
  let end;
  let marked = false;

  function read() {
    if (end) return utf8((marked && /^[^\ufeff]/.test(area.value) ? "\ufeff" : "") + area.value.replaceAll("\n", end));
    const wrong = /(?<!\S)(?!(?:[0-9a-f]{2})+(?!\S))\S+/i.exec(area.value)?.[0];
    if (wrong) throw new Error(`“${wrong.slice(0, 20)}” is not hex. Write each byte as two digits, such as 0a.`);
    const digits = utf8(area.value).filter((code) => code >= 0x30 && code < 0x80).map((code) => (code & 0xf) + (code > 0x39 ? 9 : 0));
    return new Uint8Array(digits.length / 2).map((_, i) => digits[2 * i] * 16 + digits[2 * i + 1]);
  }

  /** @param {string} label @param {() => void} action */
  const tool = (label, action) => button(label, () => Promise.resolve().then(action).then(() => area.focus(), onFailure));

  /** Returns whether the value is shown as text. @param {Uint8Array} bytes @param {boolean} asText if possible */
  function write(bytes, asText) {
    const text = textOf(bytes) ?? "";
    const lines = text.replaceAll("\r\n", "\n");
    end = ["\n", "\r\n"].find((each) => asText && !isBinary(bytes) && !lines.includes("\r") && lines.replaceAll("\n", each) === text);
    marked = /^\ufeff[^\ufeff]/.test(lines);
    area.value = end ? lines.slice(marked ? 1 : 0) : Array.from(bytes, (byte, i) => hex(byte) + (i % 16 === 15 ? "\n" : " ")).join("");
    area.setSelectionRange(0, 0);
    const invisible = invisibleIn(lines);
    const hint = `Lines end with ${end === "\n" ? "LF" : "CR LF"}.${invisible && ` Invisible characters: ${invisible}.`}`;
    const why = asText && !isBinary(bytes) ? " As text, its mixed line ends would change." : "";
    fill(note, end ? hint : `Hex, with two digits for each byte.${why}`, " Ctrl+Enter saves.");
    fill(tools, end ? [tool("Edit as hex", () => write(read(), false)), tool("Indent JSON", indent)] : tool("Edit as text", () =>
      write(read(), true) || onFailure("As text, this value would change: it has invalid UTF-8, control characters or mixed line ends.")));
    return Boolean(end);
  }

  function indent() {
    const text = indented(read());
    if (!text) throw new Error("This value is not valid JSON.");
    area.value = (area.value.startsWith("\ufeff") ? "\ufeff" : "") + text + (area.value.endsWith("\n") ? "\n" : "");
    area.dispatchEvent(new Event("input", { bubbles: true }));
  }

  /** Puts the caret at the start of a line of text. @param {number} line */
  function goTo(line) {
    if (!end) return;
    const start = area.value.split("\n", line - 1).reduce((sum, text) => sum + text.length + 1, 0);
    area.setSelectionRange(start, start);
    area.blur(); // only a new focus scrolls to the caret
    area.focus();
  }

  write(initial, true);
  return { area, note, tools, read, goTo };
}

/**
 * Asks a question, and returns whether the user has agreed. The focus is on the answer that loses nothing.
 * @param {string} title
 * @param {string} yes
 * @param {boolean} risky
 * @param {import("./dom.js").Child[]} content
 * @returns {Promise<boolean>}
 */
function agrees(title, yes, risky, ...content) {
  const dialog = modal(title, ...content, h("p", { class: "actions" },
    button(yes, () => dialog.close(yes), { class: risky ? "danger" : "primary", autofocus: !risky }),
    button("Keep editing", () => dialog.close(), { autofocus: risky })));
  dialog.classList.toggle("review", content.length > 1);
  dialog.onkeydown = (event) => void (event.repeat && event.key === "Enter" && event.preventDefault()); // still held from Ctrl+Enter
  const leave = () => dialog.close();
  addEventListener("hashchange", leave);
  return new Promise((resolve) => dialog.addEventListener("close", () => {
    removeEventListener("hashchange", leave);
    resolve(dialog.returnValue === yes);
  }));
}

/**
 * Shows what saving would change, and any syntax error. Returns whether to save. A valid new value needs no question.
 * @param {Uint8Array} key
 * @param {Uint8Array} value
 * @param {import("./store.js").Stored | undefined} replaced
 * @param {(line: number) => void} goTo
 */
async function review(key, value, replaced, goTo) {
  await new Promise((resolve) => setTimeout(resolve)); // reading and comparing a large value must not add up to one long task
  const old = fromBase64(replaced?.value);
  const language = languageOf(key, value) ?? languageOf(key, old);
  const mistake = mistakeIn(value, language);
  const unchecked = language && tooLarge(value);
  if (!replaced && !mistake && !unchecked) return true;
  const agreed = await agrees("Save this value?", mistake ? "Save anyway" : "Save changes", Boolean(mistake),
    mistake && problem(`Invalid ${language?.toUpperCase()}${mistake.line ? ` in line ${mistake.line}` : ""}: ${mistake.reason}.`),
    mistake && replaced && mistakeIn(old, language)?.reason === mistake.reason && h("p", {}, "The stored value has such an error too."),
    unchecked && h("p", { class: "warn" }, unchecked),
    replaced && h("p", {}, `From version ${replaced.version} to your value:`),
    replaced && diffView(old, value));
  if (!agreed && mistake?.line) goTo(mistake.line);
  return agreed;
}

/**
 * Opens an editor. When it ends, it sends the event "done" up, with the key as its detail if it has saved one.
 * @param {string} id the key, or "" for a new key
 * @param {Uint8Array} start the value to begin with, or the prefix of a new key
 * @param {import("./store.js").Stored} [original] the version to replace, if the key exists
 * @param {import("./store.js").Stored} [source] the version whose value `start` is
 */
export function openEditor(id, start, original, source) {
  const prefix = id ? "" : display(start);
  const name = h("input", { class: "mono", required: true, spellcheck: "false", value: prefix });
  // Only the prefix can have escapes: they would change a name that is typed, such as build\x64.
  const typedKey = () => (name.value.startsWith(prefix) ? Uint8Array.from([...start, ...utf8(name.value.slice(prefix.length))]) : utf8(name.value));
  const { area, note, tools, read, goTo } = valueField(id ? start : new Uint8Array(), (error) => fill(outcome, problem(error)));
  const outcome = h("div");
  let saving = false;
  let unsure = false;
  /** @type {string | undefined} The key and the value that the user has reviewed. */
  let accepted;

  /** @param {Uint8Array} [key] */
  function close(key) {
    editors.delete(id);
    form.dispatchEvent(new CustomEvent("done", { bubbles: true, detail: key }));
  }

  const cancel = button("Cancel", async () => {
    if (!form.dataset.changed || await agrees("Discard your changes?", "Discard", true, h("p", {}, "They have not been saved."))) close();
  });

  /** @param {import("./store.js").Stored | undefined} expected */
  async function save(expected) {
    if (saving) return;
    saving = true;
    const key = id ? fromBase64(id) : typedKey();
    try {
      const value = read();
      const both = `${toBase64(key)} ${toBase64(value)}`;
      if (accepted !== both && !(await review(key, value, expected, goTo))) return;
      accepted = both;
      area.readOnly = name.readOnly = cancel.disabled = true;
      fill(outcome, h("p", { class: "muted", role: "status" }, "Saving…"));
      const { saved, current } = await swap(toBase64(key), value, expected);
      // An equal value may be that of an earlier attempt, whose answer was lost.
      if (saved || (unsure && current && (current.value ?? "") === toBase64(value))) return close(key);
      const theirs = fromBase64(current?.value);
      const change = current ? `changed this key at revision ${current.mod_revision}` : "deleted this key";
      fill(
        outcome,
        problem(`Not saved: ${original || !current ? `someone ${change}` : "this key exists already"}. Your text is still here.`),
        current && [h("p", {}, "From the stored value to yours:"), diffView(theirs, value)],
        h("p", {}, button(current ? "Overwrite" : "Create it again, without a lease", () => save(current), { class: "danger" })),
      );
    } catch (error) {
      unsure ||= isUncertain(error);
      fill(outcome, problem(error), isUncertain(error) && h("p", {}, "The value may have been saved. It is safe to save again."));
    } finally {
      saving = area.readOnly = name.readOnly = cancel.disabled = false;
    }
  }

  const form = h(
    "form",
    { class: "editor" },
    !id && h("label", {}, "Key", name),
    source && h("p", {}, `You are editing version ${source.version}, from revision ${source.mod_revision}. `,
      original ? original.mod_revision !== source.mod_revision && `Saving replaces version ${original.version}.` : "Saving creates the key again, without a lease."),
    area,
    note,
    h("div", { class: "actions" }, h("button", { class: "primary" }, "Save"), cancel, tools),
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
  const dialog = modal("Deleted", h("div", {}, !deleted ? h("p", {}, "These keys were already deleted: by another client, or by a first attempt whose connection broke.") : [
    h("p", {}, `Deleted ${keysText(deleted)} at revision ${revision}. To undo that, run this command in bash or zsh. Put any TLS flags before “rollback”.`),
    h("pre", { "aria-label": "Undo command" }, `${client} rollback ${flags} -- ${shellWord(key)}`),
    !exact && h("p", { class: "warn" }, "This prefix covers more than you deleted, so the command only lists the keys. To restore them, add --yes after --prefix."),
    h("p", { class: "muted" }, "It works until the next compaction, and lists the keys that it skips because of a lease. To keep the keys for longer, run ",
      h("span", { class: "mono" }, "quoratectl snapshot save FILE"), " now."),
    !range.range_end && h("p", {}, "You can also close this dialog and choose “Restore…”, which creates the key again without a lease."),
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
 * Says how many keys a range has, lists the first ones, and deletes them if the user agrees. Asks again if keys were added meanwhile.
 * @param {import("./store.js").Range} range
 * @param {Uint8Array} name the key or the prefix
 * @param {AbortSignal} signal
 */
export async function askToDelete(range, name, signal) {
  const body = h("div", {}, h("p", { class: "muted" }, "Counting…"));
  const cancel = button("Cancel", () => dialog.close());
  const actions = h("div", { class: "actions" }, cancel);
  const dialog = modal("Delete", body, actions);
  dialog.classList.toggle("wide", Boolean(range.range_end));
  signal.addEventListener("abort", () => dialog.close());
  const fail = (/** @type {unknown} */ error) => fill(body, problem(error));
  const client = clientCommand();

  /** @param {boolean} again */
  async function ask(again) {
    const { count, names, remove } = await planDeletion(range);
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
      Boolean(range.range_end) && count > 0n && h("ul", { class: "doomed mono", tabindex: 0, "aria-label": "Keys to delete" },
        names.map((key) => h("li", {}, display(key.subarray(0, LISTED_NAME_BYTES)), key.length > LISTED_NAME_BYTES && "…"))),
      count > names.length && h("p", {}, `These are the first ${names.length} of ${keysText(count)}.`),
    );
    actions.append(confirm);
  }
  await ask(false).catch(fail);
}
