// Users and roles, read-only.
import { call } from "./api.js";
import { display, fromBase64, prefixEnd, toBase64 } from "./bytes.js";
import { h } from "./dom.js";
import { failure, loading, paged, section, table } from "./parts.js";

/** @typedef {{permType?: string, key?: string, range_end?: string}} Permission */

/** The range end that stands for "no end", and the lowest key. */
const ZERO = "AA==";

/** @type {Record<string, string>} */
const RIGHTS = { READ: "read", WRITE: "write", READWRITE: "read and write" };

/** @param {string} name */
const shown = (name) => display(new TextEncoder().encode(name));

/** @param {string} key in base64 */
const code = (key) => h("code", {}, display(fromBase64(key)));

/** @param {Permission} permission */
function keysOf({ key = "", range_end: end }) {
  if (!end) return ["the key ", code(key)];
  if (end === ZERO) return key === "" || key === ZERO ? ["all keys"] : ["all keys from ", code(key)];
  if (end === toBase64(prefixEnd(fromBase64(key)))) return ["keys with the prefix ", code(key)];
  return ["keys from ", code(key), " to before ", code(end)];
}

/** @param {string} name @param {AbortSignal} signal */
async function rolesOf(name, signal) {
  const { roles = [] } = await call("/v3/auth/user/get", { name }, signal);
  return roles.length ? h("div", {}, ...roles.map((/** @type {string} */ role) => h("div", {}, shown(role)))) : "none";
}

/** @param {string} role @param {AbortSignal} signal */
async function permissionsOf(role, signal) {
  if (role === "root") return "read and write all keys, and administer the cluster";
  /** @type {{perm?: Permission[]}} */
  const { perm = [] } = await call("/v3/auth/role/get", { role }, signal);
  return perm.length === 0 ? "none" : paged("permissions", perm, (page) =>
    h("div", {}, ...page.map((each) => h("div", {}, `${RIGHTS[each.permType ?? "READ"] ?? each.permType} `, ...keysOf(each)))));
}

/**
 * @param {'user' | 'role'} kind @param {string[]} headings
 * @param {(name: string, signal: AbortSignal) => Promise<Node | string>} details @param {AbortSignal} signal
 */
function listing(kind, headings, details, signal) {
  return loading(`list the ${kind}s`, async () => {
    /** @type {string[]} */
    const names = (await call(`/v3/auth/${kind}/list`, {}, signal))[`${kind}s`] ?? [];
    return [paged(`${kind}s`, names, async (page) => table(headings, await Promise.all(page.map(async (name) =>
      [shown(name), await details(name, signal).catch((error) => failure(`read this ${kind}`, error))]))))];
  });
}

/** @param {HTMLElement} root @param {AbortSignal} signal */
export function show(root, signal) {
  root.append(
    h("h1", {}, "Users and roles"),
    loading("tell whether authentication is enabled", async () => [(await call("/v3/auth/status", {}, signal)).enabled
      ? h("p", { class: "good" }, "Authentication is enabled.")
      : h("p", { class: "bad" }, "Authentication is disabled: every client has all rights.")]),
    h("p", { class: "muted" }, "Only the role root may list users and roles. To change them, use ", h("code", {}, "quoratectl"), "."),
    section("Users", listing("user", ["User", "Roles"], rolesOf, signal)),
    section("Roles", listing("role", ["Role", "Permissions"], permissionsOf, signal)));
}
