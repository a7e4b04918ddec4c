// SPDX-License-Identifier: MPL-2.0
// The dialog in which the user chooses the destination of a copy or a move.

import {below, call, parent, query, shownPath} from "./api.js";
import {actionButton, askAndRun, make, openDialog} from "./dom.js";
import {icon} from "./icons.js";
import {openFolder} from "./listing.js";
import {allows} from "./me.js";
import {confirmName} from "./twins.js";

/** Asks for a name, and returns the new folder in REF, or null. @param {string} ref */
export function makeFolder(ref) {
    return askAndRun("New folder", "", "Create", {fields: {"Name": ""}, check: ([name = ""]) => name !== "" && !name.includes("/")},
        ([name = ""]) => confirmName(ref, below(ref, name)).then(() => call("POST", `directory?path=${query(below(ref, name))}`)).then(() => below(ref, name)));
}

/**
 * @param {string} title @param {"Copy" | "Move"} verb @param {import("./types.js").Entry[]} sources
 * @returns {Promise<string | null>} the chosen folder
 */
export async function pickFolder(title, verb, sources) {
    let here = parent(sources[0]?.ref ?? "/"), turn = 0;
    const start = await openFolder(here), excluded = new Set(sources.map(({ref}) => ref));
    const path = make("strong", {tabindex: "-1"}), list = make("ul", {class: "folders"}), note = make("p", {class: "note", role: "status"});
    const up = actionButton("Up", () => enter(parent(here)));
    const create = actionButton("New folder", async () => enter(await makeFolder(here) ?? here));
    const choose = actionButton(`${verb} here`, async () => dialog.close(here), "main");

    /** @param {typeof start} folder */
    const draw = (folder) => {
        const folders = folder.entries.filter(({type, ref}) => type === "directory" && !excluded.has(ref));
        list.replaceChildren(...folders.sort((a, b) => a.name.localeCompare(b.name, undefined, {numeric: true})).map(({name, ref}) => {
            const button = actionButton(name, () => enter(ref));
            button.prepend(icon("directory"));
            return make("li", {}, button);
        }));
        if (folder.more)
            list.append(make("li", {}, actionButton("Show more folders", () => folder.load().then(() => draw(folder)))));
        else if (folders.length === 0)
            list.append(make("li", {class: "note"}, "There are no subfolders."));
        path.textContent = here === "/" ? "All files" : shownPath(here);
        up.disabled = here === "/";
        create.disabled = !allows(folder.right, "add");
        choose.disabled = create.disabled || (verb === "Move" && sources.every(({ref}) => parent(ref) === here));
        note.textContent = create.disabled ? "You cannot add items to this folder."
            : verb === "Copy" && start.encryption && !folder.encryption ? "This folder is not encrypted, so the copies will not be encrypted." : "";
        path.focus();
    };
    /** @param {string} ref @returns {Promise<void>} */
    const enter = async (ref) => {
        const mine = ++turn, folder = await openFolder(ref);
        if (mine !== turn)
            return;
        here = ref;
        draw(folder);
    };
    /** @type {HTMLDialogElement} */
    const dialog = openDialog(title, "picker", make("div", {class: "line"}, path, up), list, note,
        make("div", {class: "actions"}, create, actionButton("Cancel", async () => dialog.close()), choose));
    draw(start);
    return new Promise((resolve) => dialog.addEventListener("close", () => resolve(dialog.returnValue || null)));
}
