// SPDX-License-Identifier: MPL-2.0
// Deletes and restores items, and shows the versions of a file.

import {alreadyExists, call, parent, query} from "./api.js";
import {ask, complain, make, showDialog, tell} from "./dom.js";
import {duration, size} from "./words.js";

/** @typedef {import("./types.js").Entry} Entry */
/** @typedef {import("./types.js").Change} Change */

export const UNDO_SECONDS = 60; /* seconds in which a person can take it back */

/** The folder of REF, if it is shown, shows what is there now. @param {string} ref */
export const renew = (ref) => document.dispatchEvent(new CustomEvent("stored", {detail: parent(ref)}));

/** Restores a deleted file or folder. @param {Entry} entry @param {string} [request] */
export async function bringBack({name, ref}, request = `restore?path=${query(ref)}`) {
    try {
        await call("POST", request);
    } catch (error) {
        if (alreadyExists(error))
            throw new Error(`Cannot restore “${name}”: another item has that name. Rename that item, then select “Show deleted” and restore this one.`);
        throw error;
    }
    renew(ref);
    tell(`Restored “${name}”.`);
}

/** Asks where it is needed. @param {Entry} entry @param {boolean} kept it can come back */
function mayGo(entry, kept) {
    if (entry.type !== "directory")
        return kept ? true : ask(`Delete “${entry.name}”?`, "This cannot be undone.", "Delete file", {danger: true});
    if (kept)
        return ask(`Delete “${entry.name}” and its contents?`, "You can restore the folder afterward.", "Delete folder", {danger: true});
    return ask(`Delete “${entry.name}” and its contents?`, "This cannot be undone. Type the name of the folder to confirm.",
        "Delete folder", {fields: {"Folder name": ""}, danger: true, check: ([name]) => name === entry.name});
}

/** @param {Entry} entry */
export async function remove(entry) {
    const {seconds} = await call("GET", `kept?path=${query(entry.ref)}`);
    const kept = seconds >= UNDO_SECONDS;
    if (!await mayGo(entry, kept))
        return false;
    await call("POST", `remove?path=${query(entry.ref)}&version=${entry.version}`).finally(() => renew(entry.ref));
    const what = `“${entry.name}”${entry.type === "directory" ? " and its contents" : ""}`;
    if (kept)
        tell(`Deleted ${what}. You can restore it within ${duration(seconds)}.`, () => bringBack(entry));
    else
        tell(`Deleted ${what}.`);
}

/** @param {Change} change */
const written = (change) => change.time ? new Date(change.time).toLocaleString() : "Date unknown";

/** Restores the content of CHANGE if the file still has the version CURRENT. Undo restores NOW.
 * @param {Entry} entry @param {Change} change @param {number} current @param {Change} [now] */
async function goBack(entry, change, current, now) {
    await call("POST", `restore?path=${query(entry.ref)}&version=${change.version}&current=${current}`).finally(() => renew(entry.ref));
    const restored = now && await call("GET", `current?path=${query(entry.ref)}`).catch(() => undefined);
    /* A save that has followed the restore must not be undone. */
    const undo = now && restored?.written?.what === "restored" ? () => goBack(entry, now, restored.version) : undefined;
    tell(`Restored “${entry.name}” to ${change.time ? `the version from ${written(change)}` : "the selected version"}.`, undo);
}

/** Versions of a file: when, how large, by whom; each can be opened, and come back. @param {Entry} entry @param {boolean} restores */
export async function showVersions(entry, restores) {
    /** @type {Change[]} */
    const changes = await call("GET", `history?path=${query(entry.ref)}`);
    /* What was brought back has its first past twice: under its name, and as its own. */
    const versions = changes.filter((change, i) => (change.what === "written" || change.what === "restored") &&
        changes.findIndex((other) => other.version === change.version && other.what === change.what) === i);
    const now = versions.find((change) => change.now);
    const current = changes.find((change) => change.now)?.version ?? ("removed" in entry ? 0 : entry.version);
    const lines = versions.map((change) => {
        const facts = [change === now && "Current version", size(change.size ?? 0), change.user && `by ${change.user}`];
        return make("li", {}, make("div", {}, written(change), make("small", {}, facts.filter(Boolean).join(" · "))),
            make("a", {href: `api/1/file?path=${query(entry.ref)}&version=${change.version}`, download: true}, "Download"),
            change === now || !restores ? null : make("button", {type: "button", onclick: () => {
                dialog.close();
                goBack(entry, change, current, now).catch(complain);
            }}, "Restore"));
    });
    const dialog = showDialog(`Version history of “${entry.name}”`, make("ul", {}, ...lines));
    dialog.className = "versions";
}
