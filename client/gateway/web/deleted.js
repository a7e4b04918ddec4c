// SPDX-License-Identifier: MPL-2.0
// The view of the deleted items below a folder, from the history and from snapshots.

import {isWithin, parent, query, shownPath} from "./api.js";
import {actionButton, make} from "./dom.js";
import {icon} from "./icons.js";
import {openSearch} from "./listing.js";
import {allows, me} from "./me.js";
import {bringBack, showVersions} from "./past.js";
import {FileTable} from "./table.js";
import {count, moment, size} from "./words.js";

/** @typedef {import("./types.js").Removed} Removed */

/** @param {Removed} entry @param {boolean} restores */
function deletedRow(entry, restores) {
    const {name, ref, snapshot} = entry, file = entry.type === "file", amount = file ? size(entry.size) : "";
    const source = `path=${query(ref)}&at=${entry.at}&inode=${entry.inode}`;
    const when = entry.removed ? `${entry.removed_later ? "after " : ""}${moment(new Date(entry.removed))}` : "";
    const origin = [entry.removed_by && `Deleted by ${entry.removed_by}`, snapshot && `From the snapshot of ${moment(new Date(snapshot))}`];
    /* Programs delete a folder file by file. A complete restore goes back to the first of these deletions. */
    const request = `deleted/restore?${source}${entry.type === "directory" && !snapshot ? "&complete=yes" : ""}`;
    /** @param {string} text @param {string} label @param {() => Promise<unknown>} action */
    const button = (text, label, action) => Object.assign(actionButton(text, action), {ariaLabel: label});
    return make("tr", {class: "removed"},
        make("td", {class: "name"}, make("div", {}, icon(entry.type), make("span", {}, make("span", {}, name),
            make("span", {class: "place"}, `in ${shownPath(parent(ref))}`), make("small", {}, [amount, when].filter(Boolean).join(" · ")),
            make("span", {class: "place"}, origin.filter(Boolean).join(" · "))))),
        make("td", {class: "size"}, amount), make("td", {class: "time"}, when),
        make("td", {class: "do"}, make("div", {},
            file && !snapshot ? button("Versions", `Versions of ${name}`, () => showVersions(entry, restores)) : null,
            file ? make("a", {href: `api/1/deleted/file?${source}`, download: true, "aria-label": `Download ${name}`}, "Download") : null,
            restores ? button("Restore", `Restore ${name}`, () => bringBack(entry, request)) : null)));
}

/** @param {string} ref @param {string} right the user's permission in that folder */
export function deletedView(ref, right) {
    const note = make("p", {class: "note", role: "status"});
    const restores = (/** @type {Removed} */ entry) => allows(right, "add") ||
        Boolean(me.shared?.some((shared) => isWithin(entry.ref, shared.ref) && allows(shared.right, "add")));
    let filter = "", source = openSearch(ref, filter, "deleted");
    /** @type {FileTable} */
    const table = new FileTable((entry) => deletedRow(/** @type {Removed} */ (entry), restores(/** @type {Removed} */ (entry))), null, () => {
        const {entries, more, shallow} = source;
        const scope = shallow ? "this folder (subfolders need an upgrade of the cluster)" : "this folder and its subfolders";
        note.textContent = more && entries.length === 0 ? "Searching…"
            : `${count(entries.length, "deleted item")}${filter && ` for “${filter}”`} in ${scope}${more ? " so far" : ""}.`;
    });
    table.element.querySelector("th.time button")?.replaceChildren("Deleted");
    const element = make("section", {class: "deleted"});
    return {
        element,
        close() {
            table.stop();
            element.replaceChildren();
        },
        /** @param {string} text limits the view to the matching names @param {boolean} stay */
        show(text, stay) {
            if (!element.firstChild)
                element.append(note, table.element);
            filter = text;
            source = openSearch(ref, text, "deleted");
            return table.show(source, stay);
        },
    };
}
