// Values as text, JSON or hex, and the difference between two of them.

import { display, hex, invisibleIn, isBinary, textOf } from "./bytes.js";
import { button, fill, h } from "./dom.js";

/** @typedef {"Text" | "JSON" | "Hex"} Format */

const SHOWN_CHARACTERS = 50_000;
const DIFF_CELLS_MAX = 4_000_000;
const DIFF_LINES_MAX = 500;
const CONTEXT_LINES = 2;

/**
 * Returns JSON with indentation, or undefined for other bytes. Keeps each token, so no number is rounded.
 * @param {Uint8Array} bytes
 */
export function indented(bytes) {
  let text;
  try {
    text = new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    JSON.parse(text);
  } catch {
    return undefined;
  }
  let depth = 0;
  const line = () => `\n${"  ".repeat(Math.min(depth, 32))}`;
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    if (token.startsWith('"')) return token;
    if (token === "{" || token === "[") return (depth++, token + line());
    if (token === "}" || token === "]") return (depth--, line() + token);
    if (token === ",") return `,${line()}`;
    return token === ":" ? ": " : token.replace(/\s/g, "");
  });
}

/**
 * Returns the format that suits all of some values.
 * @param {Uint8Array[]} values
 * @returns {Format}
 */
export const formatOf = (...values) => (values.every(indented) ? "JSON" : values.some(isBinary) ? "Hex" : "Text");

/**
 * @param {Uint8Array} bytes
 * @param {Format} format
 */
function render(bytes, format) {
  if (format !== "Hex") return (format === "JSON" && indented(bytes)) || (textOf(bytes) ?? display(bytes, true));
  return Array.from({ length: Math.ceil(bytes.length / 16) }, (_, row) => {
    const part = [...bytes.subarray(row * 16, row * 16 + 16)];
    const ascii = part.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : "."));
    return `${(row * 16).toString(16).padStart(6, "0")}  ${part.map(hex).join(" ").padEnd(47)}  ${ascii.join("")}`;
  }).join("\n");
}

/**
 * Shows a value; of a long one, at first only the start. A note names what the text does not show.
 * @param {Uint8Array} bytes
 * @param {Format} format
 */
export function valueView(bytes, format) {
  const text = render(bytes, format);
  const view = h("pre", { class: `value ${format}`, tabindex: 0, "data-id": "value" }, text.slice(0, SHOWN_CHARACTERS));
  if (text.length > SHOWN_CHARACTERS) view.append("\n", button("Show the rest", () => fill(view, text)));
  const exact = textOf(bytes);
  const invisible = invisibleIn(exact ?? "");
  const note = exact === undefined ? "This is not UTF-8: \\xNN stands for a byte." : invisible && `Invisible characters: ${invisible}. Hex shows where.`;
  return h("div", {}, view, format !== "Hex" && note !== "" && h("p", { class: "muted" }, note));
}

/**
 * Returns the lines of both texts, each after "-", "+" or " ". Finds the longest common subsequence between the
 * first and the last difference, unless that part is too large.
 * @param {string[]} before
 * @param {string[]} after
 */
function diffLines(before, after) {
  const shorter = Math.min(before.length, after.length);
  let head = 0;
  let tail = 0;
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const [a, b] = [before, after].map((lines) => lines.slice(head, lines.length - tail));
  const common = a.length * b.length > DIFF_CELLS_MAX ? [] : a.map(() => new Uint16Array(b.length));
  const at = (/** @type {number} */ i, /** @type {number} */ j) => common[i]?.[j] ?? 0;
  for (let i = common.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) common[i][j] = a[i] === b[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
  }
  const lines = before.slice(0, head).map((line) => ` ${line}`);
  for (let i = 0, j = 0; i < a.length || j < b.length; ) {
    if (a[i] === b[j]) lines.push(` ${(j++, a[i++])}`);
    else if (j === b.length || (i < a.length && at(i + 1, j) >= at(i, j + 1))) lines.push(`-${a[i++]}`);
    else lines.push(`+${b[j++]}`);
  }
  return lines.concat(before.slice(before.length - tail).map((line) => ` ${line}`));
}

/**
 * Shows the lines that differ between two values, with a few around them.
 * @param {Uint8Array} before
 * @param {Uint8Array} after
 * @param {Format} format
 */
export function diffView(before, after, format) {
  const lines = diffLines(render(before, format).split("\n"), render(after, format).split("\n"));
  const near = lines.map((_, i) => lines.slice(Math.max(0, i - CONTEXT_LINES), i + CONTEXT_LINES + 1).some((line) => line[0] !== " "));
  if (!near.includes(true)) return h("p", { class: "muted" }, `No difference as ${format}.`);
  const shown = lines.flatMap((line, i) => (near[i] ? [line] : near[i - 1] ? [" …"] : []));
  const rows = shown.slice(0, DIFF_LINES_MAX).map((line) => {
    const text = line.length > SHOWN_CHARACTERS ? `${line.slice(1, SHOWN_CHARACTERS)}…` : line.slice(1);
    return h(line[0] === "-" ? "del" : line[0] === "+" ? "ins" : "span", { "data-invisible": invisibleIn(text) || null }, `${line[0]} ${text}`);
  });
  const rest = shown.length - rows.length;
  return h("pre", { class: `diff ${format}` }, rows, rest > 0 && h("span", {}, `${rest} more lines`));
}
