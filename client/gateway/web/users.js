// SPDX-License-Identifier: MPL-2.0
// The view in which administrators manage users and invitations.

import {call, encode} from "./api.js";
import {actionButton, ask, copyable, item, make, showDialog} from "./dom.js";
import {count, size} from "./words.js";

/** @typedef {{name: string, admin: boolean, disabled: boolean, machines: number, invitations: number, bytes: number}} User */

/** @param {string} name @param {string} token */
function showInvitation(name, token) {
    showDialog(`Invitation for ${name}`,
        make("p", {}, `Send this command to ${name}, to run on their machine. It works once and expires in 3 days. Anyone who has it can join as this user.`),
        copyable(`dfs-client join ${token}`));
}

/** @param {HTMLElement} main @returns {Promise<import("./main.js").View>} */
export async function showUsers(main) {
    /** @param {string} action @param {string} name @param {string} [admin] */
    const change = async (action, name, admin = "") => {
        const {invitation} = await call("POST", `users?action=${action}&name=${encode(name)}&admin=${admin}`);
        if (invitation)
            showInvitation(name, invitation);
        await reload();
    };
    const add = async () => {
        const values = await ask("Add user", "A new user can access only the folders that are shared with that user or with everyone.", "Add", {
            fields: {"Name": "", "Administrator": false}, check: ([name = ""]) => name.trim() !== "",
        });
        if (values)
            await change("add", values[0]?.trim() ?? "", values[1]);
    };
    /** @param {string} name */
    const disable = async (name) => {
        if (await ask(`Disable ${name}?`, "The user and the user's keys lose access until an administrator enables the user again.", "Disable user", {danger: true}))
            await change("disable", name);
    };
    /** @param {string} name */
    const remove = async (name) => {
        if (await ask(`Remove ${name}?`, "The user's keys are revoked permanently, and the files stay. To keep the keys, first run “dfs-client admin user transfer”.", "Remove user", {danger: true}))
            await change("remove", name);
    };
    /** @param {User} user */
    const row = (user) => item(user.name,
        [user.admin && "Administrator", user.disabled && "Disabled", count(user.machines, "machine"),
            user.invitations > 0 && count(user.invitations, "open invitation"), size(user.bytes)],
        actionButton("Invite", () => change("invite", user.name)),
        user.disabled ? actionButton("Enable", () => change("enable", user.name)) : actionButton("Disable", () => disable(user.name)),
        actionButton("Remove", () => remove(user.name), "danger"));
    /** @returns {Promise<void>} */
    const reload = async () => {
        const {admin, users} = await call("GET", "users");
        main.replaceChildren(make("h1", {}, "Users"),
            make("p", {}, admin ? actionButton("Add user", add, "main") : "Only administrators can manage users."),
            make("ul", {class: "keys items"}, ...users.map(row)));
    };
    await reload();
    return {};
}
