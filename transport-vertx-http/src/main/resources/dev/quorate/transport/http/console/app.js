// The frame: navigation and login.

import { call, hooks, logIn, logOut, user } from "./api.js";
import { button, fill, h, modal, problem } from "./dom.js";

const VIEWS = ["cluster", "keys", "leases", "access"];

/** @param {string} selector */
const part = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));

let leave = new AbortController();
/** @type {Promise<void> | undefined} */
let login;

async function navigate() {
  leave.abort();
  leave = new AbortController();
  const { signal } = leave;
  const [path, ...query] = location.hash.split("?");
  const name = VIEWS.find((view) => path === `#/${view}`) ?? "cluster";
  for (const link of part("nav").querySelectorAll("a")) {
    link.ariaCurrent = link.hash === `#/${name}` ? "page" : null;
    if (link.ariaCurrent) document.title = `${link.text} · Quorate`;
  }
  const root = h("div", { class: name });
  const focused = part("main").contains(document.activeElement);
  fill(part("main"), root);
  if (focused) part("main").focus();
  try {
    const view = await import(`./${name}.js`);
    if (!signal.aborted) await view.show(root, signal, new URLSearchParams(query.join("?")));
  } catch (error) {
    root.append(problem(error));
  }
}

function showUser() {
  const name = user();
  const out = button("Log out", () => {
    logOut();
    location.reload();
  });
  fill(part("#user"), h("span", { class: "muted" }, name ? `${name} at ${location.host}` : location.host), name && out);
}

/**
 * Asks for a login above the view, so that an expired token costs the user nothing that was typed.
 * @returns {Promise<void>}
 */
function askForLogin() {
  const before = user();
  const name = h("input", { required: true, autocomplete: "username", value: before, autofocus: !before });
  const password = h("input", { type: "password", autocomplete: "current-password", autofocus: Boolean(before) });
  const failure = h("div");
  const form = h(
    "form",
    {},
    h("p", { class: "muted" }, before ? "Your session has ended. Log in to continue." : "This cluster needs a login."),
    h("label", {}, "User", name),
    h("label", {}, "Password", password),
    failure,
    h("button", { class: "primary" }, "Log in"),
  );
  const dialog = modal("Log in to Quorate", form);
  return new Promise((resolve) => {
    dialog.oncancel = (event) => event.preventDefault();
    dialog.onclose = () => {
      login = undefined;
      showUser();
      if (before && before !== user()) location.reload(); // drops what the other user has read
      else resolve();
    };
    form.onsubmit = async (event) => {
      event.preventDefault();
      try {
        await logIn(name.value, password.value);
      } catch (error) {
        if (!String(error).includes("authentication is not enabled")) return fill(failure, problem(error));
        logOut();
      }
      dialog.close();
    };
  });
}

hooks.login = () => (login ??= askForLogin());
hooks.reached = (reachable) => (part("#offline").hidden = reachable);
addEventListener("hashchange", navigate);
showUser();
// Without a leader this call fails late, so the view does not wait for it. The view reports such failures.
call("/v3/auth/status", {}).then(
  (status) => status.enabled && !user() && hooks.login(),
  () => undefined,
);
await navigate();
