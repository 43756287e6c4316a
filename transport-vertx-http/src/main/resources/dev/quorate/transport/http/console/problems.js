// The problems of all members. The member that served the page asks its peers for them.
import { h, size } from "./dom.js";
import { note } from "./parts.js";

/** @typedef {{code: string, cause: string, remedy: string, since: string, ended: string, details: string}} Problem */
/** @typedef {{id: string, version: string, size: number, notChecked: string, problems: Problem[]}} Report */

/** @param {string} text */
const time = (text) => new Date(text).toLocaleString();

/** Returns the problems, version and size for the row of a member. @param {Report | undefined} report */
export function reportCells(report) {
  if (!report || report.notChecked) return [h("span", { class: "warn" }, "not checked"), "–", "–"];
  const codes = [...new Set(report.problems.filter((one) => !one.ended).map((one) => one.code))];
  return [h("span", { class: codes.length ? "bad" : "good" }, codes.join(", ") || "none"), report.version, size(report.size)];
}

/** Lists a problem once, even if several members have it, as they have an alarm. @param {Report[]} reports @param {(id: string) => string} nameOf */
export function problemList(reports, nameOf) {
  /** @type {Map<string, Problem & {names: string[]}>} */
  const merged = new Map();
  for (const { id, problems } of reports) {
    for (const one of problems) {
      const key = JSON.stringify([one.code, one.cause, one.details, one.remedy, !one.ended]);
      merged.set(key, { ...one, ...merged.get(key), names: [...merged.get(key)?.names ?? [], nameOf(id)].sort() });
    }
  }
  const all = [...merged.values()].map((one) => ({ ...one, cause: one.cause + (one.details && `: ${one.details}`), where: one.names.join(", ") }));
  const open = [
    ...all.filter((one) => !one.ended).map((one) => h("p", { class: "problem", role: "alert" },
      h("strong", {}, one.where), ": ", h("code", {}, one.code), ` since ${time(one.since)}: ${one.cause}. Remedy: ${one.remedy}.`)),
    ...reports.filter((one) => one.notChecked).map((one) => h("p", { class: "warn" }, h("strong", {}, nameOf(one.id)), ` was not checked: ${one.notChecked}.`)),
  ];
  return [
    ...(open.length ? open : [h("p", { class: "good" }, "No member sees a problem.")]),
    ...all.filter((one) => one.ended).map((one) => note(`${one.where}, from ${time(one.since)} to ${time(one.ended)}: ${one.cause}.`)),
  ];
}
