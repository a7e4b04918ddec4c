// SPDX-License-Identifier: MPL-2.0
// The view in which administrators manage users and invitations.

import {call, encode, hasCode} from "./api.js";
import {actionButton, ask, askAndRun, copyable, filteredList, item, make, showDialog} from "./dom.js";
import {me, publicLink} from "./me.js";
import {count, size} from "./words.js";

/** @typedef {{name: string, admin: boolean, disabled: boolean, machines: number, invitations: number, bytes: number, password: boolean, invited: boolean, external: boolean}} User */

/** Returns the heading and the links of the views that belong to Users. @param {string} title */
export const userTabs = (title) => [make("h1", {class: "unseen"}, title), make("nav", {class: "tabs", "aria-label": "Users, groups and audit log"},
    ...Object.entries({users: "All users", groups: "Groups", audit: "Audit log"}).map(([page, label]) => make("a", {href: `#/${page}`, "aria-current": label === title && "page"}, label)))];

/** @param {string} name @param {string} token */
function showInvitation(name, token) {
    showDialog(`Invitation for ${name}`,
        make("p", {}, `Send this command to ${name}, to run on their machine. It works once and expires in 3 days. Anyone who has it can join as this user.`),
        copyable(`dfs-client join ${token}`));
}

/** @param {string} name @param {string} secret */
function showLink(name, secret) {
    showDialog(`Invitation link for ${name}`,
        make("p", {}, `Send this link to ${name}. It works once and expires in 3 days. Anyone who has it can set the password of this user.`),
        copyable(publicLink(`#invitation=${secret}`)),
        publicLink("").startsWith("https:") ? null : make("p", {class: "note"}, "This gateway has no certificate, so the link works only on its own host or through a tunnel."));
}

/** @typedef {{name: string, invitation?: string, secret?: string}} Change */

/** @param {string} action @param {string} name @param {string} [admin] @returns {Promise<Change>} */
const request = async (action, name, admin = "") => ({...await call("POST", `users?action=${action}&name=${encode(name)}&admin=${admin}`), name});

/** A cluster that was not upgraded has no passwords. @param {string[]} values */
const createUser = ([name = "", admin]) => request("add-web", name.trim(), admin)
    .catch((error) => hasCode(error, "DFS_EVERSION") ? request("add", name.trim(), admin) : Promise.reject(error));

/** @param {HTMLElement} main @returns {Promise<import("./main.js").View>} */
export async function showUsers(main) {
    const list = filteredList("users");
    /** @param {Change} result */
    const show = async ({name, invitation, secret}) => {
        if (secret)
            showLink(name, secret);
        if (invitation)
            showInvitation(name, invitation);
        await reload();
    };
    /** @param {string} action @param {string} name */
    const change = (action, name) => request(action, name).then(show);
    const add = async () => {
        const added = await askAndRun("Add user", "A new user can access only the folders that are shared with that user or with everyone.", "Add", {
            fields: {"Name": "", "Administrator": false}, check: ([name = ""]) => name.trim() !== "",
        }, createUser);
        if (added)
            await show(added);
    };
    /** @param {User} user */
    const invite = async ({name, password}) => {
        if (!password || await ask(`Reset the password of ${name}?`, "The password stops working at once, and its sessions end. You get a link with which the user sets a new one.", "Reset password", {danger: true}))
            await change("invite-web", name);
    };
    /** @param {string} name */
    const disable = async (name) => {
        if (await ask(`Disable ${name}?`, "The user and the user's keys lose access until an administrator enables the user again.", "Disable user", {danger: true}))
            await change("disable", name);
    };
    /** @param {string} name */
    const remove = async (name) => {
        if (await ask(`Remove ${name}?`, "The user's keys are revoked permanently, and the files stay. To block the user without losing the keys, select Disable instead.", "Remove user", {danger: true}))
            await change("remove", name);
    };
    /** @param {User} user */
    const row = (user) => item(user.name,
        [user.admin && "Administrator", user.external && "Organization account", user.disabled && "Disabled", user.password && "Has a password", user.invited && "Invited", user.machines > 0 && count(user.machines, "machine"),
            user.invitations > 0 && count(user.invitations, "open invitation"), size(user.bytes)],
        user.external ? null : actionButton(user.password ? "Reset password" : "Invitation link", () => invite(user)),
        actionButton("Add machine", () => change("invite", user.name)),
        ...user.name === me.name ? [] : [
            user.disabled ? actionButton("Enable", () => change("enable", user.name)) : actionButton("Disable", () => disable(user.name)),
            actionButton("Remove", () => remove(user.name), "danger")]);
    /** @returns {Promise<void>} */
    const reload = async () => {
        /** @type {{users: User[]}} */
        const {users} = await call("GET", "users");
        list.show(users.map((user) => ({name: user.name, row: () => row(user)})));
    };
    await reload();
    main.replaceChildren(...userTabs("All users"), make("p", {}, actionButton("Add user", add, "main")), list.element);
    return {};
}
