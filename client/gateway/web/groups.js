// SPDX-License-Identifier: MPL-2.0
// The view in which administrators manage groups and their members.

import {call, encode} from "./api.js";
import {actionButton, ask, askAndRun, filteredList, form, item, make, showDialog, suggest} from "./dom.js";
import {userTabs} from "./users.js";
import {count, fold} from "./words.js";

/** @typedef {{name: string, size: number, external: boolean}} Group */

/** `members` are those of the group NAME, if it exists.
 * @param {string} [name] @returns {Promise<{groups: Group[], users: string[], members?: string[]}>} */
const load = (name = "") => call("GET", `groups?name=${encode(name)}`);

/** @param {"add" | "remove" | "delete"} action @param {string} name @param {string} [member] */
const change = (action, name, member = "") => call("POST", `groups?action=${action}&name=${encode(name)}&member=${encode(member)}`);

/** @param {string} name @param {string} [reason] */
const confirmDeletion = (name, reason = "") => ask(`Delete the group ${name}?`,
    `${reason}Its members lose the permissions that they have through the group. A new group of the same name does not get them back.`, "Delete group", {danger: true});

/** Adding a member to an existing group would grant that group's permissions. @param {string[]} values */
async function createGroup([name = "", member = ""]) {
    const taken = (await load()).groups.find((group) => fold(group.name) === fold(name.trim()));
    if (taken)
        throw new Error(`The group ${taken.name} already exists.`);
    await change("add", name.trim(), member.trim());
    return name.trim();
}

/** The next synchronization would undo a change of an external group.
 * @param {string} name @param {(groups: Group[]) => void} loaded */
async function showMembers(name, loaded, external = false) {
    const list = filteredList("members", true), input = make("input", {required: true, autocapitalize: "none", spellcheck: "false"}), suggestions = make("div");
    /** @param {string} member */
    const remove = async (member) => {
        const last = (await load(name)).members?.every((other) => other === member);
        if (last && !await confirmDeletion(name, `${member} is the last member, and a group cannot be empty. `))
            return;
        await change(last ? "delete" : "remove", name, member);
        await reload();
        input.focus();
    };
    const reload = async () => {
        const {groups, users, members} = await load(name), present = new Set(members);
        loaded(groups);
        if (!members)
            return dialog.close();
        suggestions.replaceChildren(suggest(input, users.filter((user) => !present.has(user))));
        list.show(members.map((member) => ({name: member, row: () => item(member, [], external ? null : actionButton("Remove", () => remove(member), "danger"))})));
    };
    const add = async () => {
        await change("add", name, input.value.trim());
        input.value = "";
        await reload();
    };
    const adder = form("Add", add, make("label", {}, "User name", input));
    adder.className = "filters";
    const dialog = showDialog(`Members of ${name}`, external ? make("p", {class: "note"}, "Change the members in your organization's directory.") : adder, suggestions, list.element);
    await reload();
}

/** @param {HTMLElement} main @returns {Promise<import("./main.js").View>} */
export async function showGroups(main) {
    const list = filteredList("groups");
    /** @param {Group[]} groups */
    const draw = (groups) => list.show(groups.map(({name, size, external}) => ({name, row: () => item(name, [external && "From the directory", count(size, "member")],
        actionButton("Members", () => showMembers(name, draw, external)), actionButton("Delete", () => remove(name), "danger"))})));
    /** @param {string} name @returns {Promise<void>} */
    const remove = async (name) => {
        if (!await confirmDeletion(name))
            return;
        await change("delete", name);
        draw((await load()).groups);
    };
    const create = async () => {
        const name = await askAndRun("Create group", "A group needs at least one member.", "Create", {
            fields: {"Name": "", "First member": (await load()).users}, check: (values) => values.every((value) => value.trim() !== ""),
        }, createGroup);
        if (name)
            await showMembers(name, draw);
    };
    draw((await load()).groups);
    main.replaceChildren(...userTabs("Groups"), make("p", {class: "note"}, "Share a folder with a group to give all of its members the same permission."),
        make("p", {}, actionButton("Create group", create, "main")), list.element);
    return {};
}
