// SPDX-License-Identifier: MPL-2.0
// The view in which users change their password, and see and end their sessions.

import {call} from "./api.js";
import {actionButton, form, item, make, tell} from "./dom.js";
import {newPassword, passwordInput, passwordOf} from "./login.js";
import {me} from "./me.js";
import {moment} from "./words.js";

/** @typedef {{id: string, current: boolean, link: boolean, started: string, expires: string, address: string, browser: string}} Session */

/** @param {() => Promise<void>} changed */
function passwordForm(changed) {
    if (me.external)
        return make("p", {class: "note"}, "You log in with your organization's account. Change its password there.");
    if (!me.password)
        return make("p", {class: "note"}, `You have no password. ${me.admin ? "To set one, create an invitation link for yourself on the Users page." : "Ask an administrator for an invitation link."}`);
    if (!isSecureContext)
        return make("p", {class: "note"}, "You can change your password only over an HTTPS connection.");
    const current = passwordInput("current-password"), next = newPassword();
    const submit = async () => {
        await call("POST", "password", JSON.stringify({current: passwordOf(current), password: next.read()}));
        current.form?.reset();
        await changed();
        tell("Your password was changed, and your other sessions have ended.");
    };
    return form("Change password", submit, make("input", {value: me.name, autocomplete: "username", hidden: true}),
        make("label", {}, "Current password", current), ...next.fields);
}

/** @param {HTMLElement} main @returns {Promise<import("./main.js").View>} */
export async function showAccount(main) {
    const list = make("ul", {class: "keys items"});
    /** @param {Session} session */
    const row = ({id, current, link, started, expires, address, browser}) => item(`${browser || "Browser"} at ${address}`,
        [current && "This session", link && "Login link", `Started ${moment(new Date(started))}`, `Expires ${moment(new Date(expires))}`],
        current ? null : actionButton("End session", () => call("DELETE", `sessions?id=${id}`).finally(reload), "danger"));
    /** @returns {Promise<void>} */
    const reload = async () => list.replaceChildren(...(await call("GET", "sessions")).sessions.reverse().map(row));
    await reload();
    main.replaceChildren(make("h1", {}, "Your account"), make("p", {class: "note"}, `You are logged in as ${me.name}${me.admin ? ", an administrator" : ""}.`),
        make("h2", {}, "Password"), passwordForm(reload), make("h2", {}, "Sessions"), list);
    return {};
}
