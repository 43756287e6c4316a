// Elements that the views of the cluster, the leases and the users share.
import { h, isRefusal, problem } from "./dom.js";

/** @typedef {Node | string} Content */

const PAGE = 25;

/** Returns an id as etcd prints it. @param {string | undefined} id decimal; the gateway omits 0 */
export const hex = (id) => BigInt(id ?? 0).toString(16);

/** @param {string | number | bigint | undefined} count the gateway omits 0 */
export const number = (count) => BigInt(count ?? 0).toLocaleString("en-US");

/** @param {string} text */
export const note = (text) => h("p", { class: "muted" }, text);

/** It can take the focus, so that the keyboard can scroll a wide table. @param {string} title @param {Content[]} content */
export const section = (title, ...content) => h("section", { class: "card", "aria-label": title, tabindex: 0 }, h("h2", {}, title), ...content);

/** @param {string[]} headings @param {Content[][]} rows the first cell names its row */
export function table(headings, rows) {
  return h("table", {},
    h("thead", {}, h("tr", {}, ...headings.map((text) => h("th", { scope: "col" }, text)))),
    h("tbody", {}, ...rows.map((cells) => h("tr", {}, ...cells.map((cell) => h("td", {}, cell))))));
}

/** Says what failed, and why. A missing right is no fault, so it gets no alert. @param {string} what @param {unknown} error */
export function failure(what, error) {
  if (isRefusal(error)) return note(`Your roles do not allow you to ${what}.`);
  const alert = problem(error);
  alert.prepend(`Cannot ${what}. `);
  if (/timed out|no leader|deadline exceeded/.test(String(error))) {
    alert.append(". The cluster may have lost its quorum: see ", h("a", { href: "#/cluster" }, "the state of its members"), ".");
  }
  return alert;
}

/**
 * Gives an element new children, and keeps the nodes that are unchanged. A refresh thus keeps focus and selection, and
 * a screen reader does not repeat an alert. Not for elements with listeners.
 * @param {Node} target @param {Node[]} children
 */
export function update(target, ...children) {
  children.forEach((child, i) => {
    const old = target.childNodes[i];
    if (!old) target.appendChild(child);
    else if (old.cloneNode().isEqualNode(child.cloneNode())) update(old, ...child.childNodes);
    else old.replaceWith(child);
  });
  while (target.childNodes.length > children.length) target.lastChild?.remove();
}

/**
 * Returns a list in pages. `render` may ask the server about the items of its page.
 * @template T
 * @param {string} noun plural @param {T[]} items @param {(page: T[]) => Node | Promise<Node>} render
 */
export function paged(noun, items, render) {
  const body = h("div", {});
  const position = h("span", { class: "muted", role: "status" });
  const previous = h("button", { type: "button", "aria-label": `Previous ${noun}` }, "Previous");
  const next = h("button", { type: "button", "aria-label": `Next ${noun}` }, "Next");
  let first = 0;
  /** @param {number} start */
  async function turnTo(start) {
    if (start < 0 || start >= items.length) return;
    first = start;
    const end = Math.min(start + PAGE, items.length);
    previous.setAttribute("aria-disabled", String(start === 0)); // a disabled button would lose the focus
    next.setAttribute("aria-disabled", String(end === items.length));
    const content = await render(items.slice(start, end));
    if (first !== start) return;
    body.replaceChildren(content);
    position.textContent = `${number(start + 1)} to ${number(end)} of ${number(items.length)} ${noun}`;
  }
  previous.addEventListener("click", () => turnTo(first - PAGE));
  next.addEventListener("click", () => turnTo(first + PAGE));
  turnTo(0);
  if (items.length === 0) return note(`No ${noun}.`);
  return items.length > PAGE ? h("div", {}, h("p", { class: "actions" }, previous, next, position), body) : body;
}

/**
 * Returns an element that will hold the result of `load`, or its failure.
 * @param {string} what the action, for the alert @param {() => Promise<Node[]>} load
 */
export function loading(what, load) {
  const element = h("div", {}, note("Loading…"));
  load().catch((error) => [failure(what, error)]).then((content) => element.replaceChildren(...content));
  return element;
}
