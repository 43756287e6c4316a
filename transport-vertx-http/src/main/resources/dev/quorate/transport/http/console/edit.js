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
  const name = h("input", { class: "mono", required: true, spellcheck: "false", value: prefix });
  const area = h("textarea", { rows: 12, spellcheck: "false", "aria-label": "Value" });
  area.value = crlf ? text.replaceAll("\\x0d\n", "\n") : text;
  const outcome = h("div");
  let saving = false;

  /** @param {Uint8Array} [key] */
  function close(key) {
    editors.delete(id);
    form.dispatchEvent(new CustomEvent("done", { bubbles: true, detail: key }));
  }

  /** @param {import("./store.js").Stored | undefined} expected */
  async function save(expected) {
    if (saving) return;
    saving = area.readOnly = true;
    const key = original ? fromBase64(id) : parse(name.value);
    const value = parse(crlf ? area.value.replaceAll("\n", "\r\n") : area.value);
    try {
      const { saved, current } = await swap(toBase64(key), value, expected);
      if (saved) return close(key);
      const change = current ? `changed this key at revision ${current.mod_revision}` : "deleted this key";
      fill(
        outcome,
        problem(`Not saved: ${original || !current ? `someone ${change}` : "this key exists already"}. Your text is still here.`),
        current && [h("p", {}, "From the stored value to yours:"), diffView(fromBase64(current.value), value, "Text")],
        h("p", {}, button(current ? "Overwrite" : "Create it again, without a lease", () => save(current), { class: "danger" })),
      );
    } catch (error) {
      fill(outcome, problem(error));
    } finally {
      saving = area.readOnly = false;
    }
  }

  const form = h(
    "form",
    {},
    !original && h("label", {}, "Key", name),
    area,
    h("p", { class: "muted" }, "\\xff stands for one byte, and \\x5c for a backslash before an x. ", crlf && "Lines end with CR LF. ", "Ctrl+Enter saves."),
    h("div", { class: "actions" }, h("button", { class: "primary" }, "Save"), button("Cancel", () => close())),
    outcome,
  );
  name.oninput = () => fill(outcome); // a conflict was that of the previous name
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
      remove().then((removed) => (removed ? dialog.close() : ask(true))).catch(fail);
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
