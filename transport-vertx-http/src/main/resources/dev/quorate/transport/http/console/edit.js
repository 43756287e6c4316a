// Changes of keys: the editor, and the question before a deletion.

import { display, fromBase64, parse, toBase64 } from "./bytes.js";
import { button, fill, h, modal, problem } from "./dom.js";
import { diffView } from "./format.js";
import { planDeletion, swap } from "./store.js";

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
 * Opens an editor. When it ends, it sends the event "done" up, with the key as its detail if it has saved one.
 * @param {import("./store.js").Stored | undefined} original absent for a new key
 * @param {string} [prefix] start of the name of a new key
 */
export function openEditor(original, prefix = "") {
  const id = original?.key ?? "";
  const text = display(fromBase64(original?.value), true);
  // A text area knows only LF. If every line ends with CR LF, saving restores that; other CRs are escapes.
  const crlf = text.includes("\n") && !/(?<!\\x0d)\n/.test(text);
  const lines = crlf ? text.replaceAll("\\x0d\n", "\n") : text;
  // Escapes are on only where the bytes need them. Otherwise they would change pasted text such as build\x64.
  const escapes = h("input", { type: "checkbox", checked: [prefix, lines].some((part) => /\\x(?!5c)[0-9a-f]{2}/.test(part)) });
  const shown = (/** @type {string} */ part) => (escapes.checked ? part : part.replaceAll("\\x5c", "\\"));
  const bytesOf = (/** @type {string} */ part) => (escapes.checked ? parse(part) : new TextEncoder().encode(part));
  const name = h("input", { class: "mono", required: true, spellcheck: "false", value: shown(prefix) });
  const area = h("textarea", { rows: 12, spellcheck: "false", "aria-label": "Value" });
  area.value = shown(lines);
  const outcome = h("div");
  let saving = false;
  let unsure = false;

  /** @param {Uint8Array} [key] */
  function close(key) {
    editors.delete(id);
    form.dispatchEvent(new CustomEvent("done", { bubbles: true, detail: key }));
  }

  /** @param {import("./store.js").Stored | undefined} expected */
  async function save(expected) {
    if (saving) return;
    saving = area.readOnly = true;
    const key = original ? fromBase64(id) : bytesOf(name.value);
    const value = bytesOf(crlf ? area.value.replaceAll("\n", "\r\n") : area.value);
    try {
      const { saved, current } = await swap(toBase64(key), value, expected);
      // An equal value may be that of an earlier attempt, whose answer was lost.
      if (saved || (unsure && current && (current.value ?? "") === toBase64(value))) return close(key);
      const change = current ? `changed this key at revision ${current.mod_revision}` : "deleted this key";
      fill(
        outcome,
        problem(`Not saved: ${original || !current ? `someone ${change}` : "this key exists already"}. Your text is still here.`),
        current && [h("p", {}, "From the stored value to yours:"), diffView(fromBase64(current.value), value, "Text")],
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
    !original && h("label", {}, "Key", name),
    area,
    h("label", { class: "actions" }, escapes, "Escapes: \\xff stands for one byte, and \\x5c for a backslash"),
    h("p", { class: "muted" }, `Lines end with ${crlf ? "CR LF" : "LF"}. Ctrl+Enter saves.`),
    h("div", { class: "actions" }, h("button", { class: "primary" }, "Save"), button("Cancel", () => close())),
    outcome,
  );
  name.oninput = escapes.oninput = () => fill(outcome); // a conflict was that of the previous name
  form.oninput = () => (form.dataset.changed = "true");
  form.onkeydown = (event) => void (event.key === "Enter" && (event.ctrlKey || event.metaKey) && form.requestSubmit());
  form.onsubmit = (event) => {
    event.preventDefault();
    save(original);
  };
  editors.set(id, form);
}

/**
 * Says how many keys a range has, and deletes them if the user agrees. Asks again if keys were added meanwhile.
 * @param {import("./store.js").Range} range
 * @param {string} name
 * @param {AbortSignal} signal
 */
export async function askToDelete(range, name, signal) {
  const body = h("div", {}, h("p", { class: "muted" }, "Counting…"));
  const cancel = button("Cancel", () => dialog.close());
  const actions = h("div", { class: "actions" }, cancel);
  const dialog = modal("Delete", body, actions);
  signal.addEventListener("abort", () => dialog.close());
  const fail = (/** @type {unknown} */ error) => fill(body, problem(error));

  /** @param {boolean} again */
  async function ask(again) {
    const { count, remove } = await planDeletion(range);
    const confirm = button(`Delete ${keysText(count)}`, () => {
      confirm.remove();
      cancel.focus();
      remove().then((removed) => (removed ? dialog.close() : ask(true).catch(fail)), (error) =>
        fill(body, problem(error), isUncertain(error) && h("p", {}, "The keys may have been deleted.")));
    }, { class: "danger", disabled: !count });
    fill(
      body,
      again && problem("Nothing was deleted, because keys were created here after the count."),
      h("p", {}, `This removes ${keysText(count)}${range.range_end ? " with the prefix" : ":"} `, h("code", {}, name)),
    );
    actions.append(confirm);
  }
  await ask(false).catch(fail);
}
