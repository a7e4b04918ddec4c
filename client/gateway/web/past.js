// SPDX-License-Identifier: MPL-2.0
// Shows and restores the versions of a file.

import {call, parent, query} from "./api.js";
import {complain, make, showDialog, tell} from "./dom.js";
import {size, userName} from "./words.js";

/** @typedef {import("./types.js").Entry} Entry */
/** @typedef {import("./types.js").Change} Change */

/** The folder of REF, if it is shown, shows what is there now. @param {string} ref */
export const renew = (ref) => document.dispatchEvent(new CustomEvent("stored", {detail: parent(ref)}));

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
        const facts = [change === now && "Current version", size(change.size ?? 0), change.user && `by ${userName(change.user)}`];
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
