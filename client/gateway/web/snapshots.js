// SPDX-License-Identifier: MPL-2.0
// The views of snapshots: their list, and the folders inside one.

import {call, encode, lastName, names, query} from "./api.js";
import {actionButton, ask, item, make, rows, tell} from "./dom.js";
import {trail} from "./files.js";
import {icon} from "./icons.js";
import {count, duration, moment, size} from "./words.js";

/** @typedef {import("./types.js").Entry} Entry */
/** @typedef {{name: string, time: string, user: string, partial: boolean, seconds_left: number | null, seconds_locked: number}} Snapshot */

/** @param {HTMLElement} main */
async function showList(main) {
    const [{snapshots}, {admin}] = await Promise.all([call("GET", "snapshots"), call("GET", "users")]);
    const create = async () => {
        const values = await ask("Create snapshot", "A snapshot keeps the current state of all files. It uses space only when files change.", "Create", {
            fields: {"Name": "", "Delete after (optional, such as 30d)": ""}, check: ([name = ""]) => name.trim() !== "",
        });
        if (!values)
            return;
        const [name, lifetime] = values.map((value) => encode(value.trim()));
        await call("POST", `snapshots?name=${name}&for=${lifetime}`);
        await showList(main);
    };
    /** @param {string} name */
    const remove = async (name) => {
        if (!await ask(`Delete snapshot “${name}”?`, "Old versions that only this snapshot keeps are lost. This cannot be undone.", "Delete snapshot", {danger: true}))
            return;
        await call("DELETE", `snapshots?name=${encode(name)}`);
        await showList(main);
    };
    /** @param {Snapshot} snapshot */
    const row = ({name, time, user, partial, seconds_left: left, seconds_locked: locked}) => item(
        make("a", {href: `#/snapshots/${encode(name)}`}, name),
        [new Date(time).toLocaleString(), user ? `by ${user}` : "Scheduled", partial && "Files of one policy",
            left !== null && `Expires in ${duration(left)}`, locked > 0 && `Locked for ${duration(locked)}`],
        admin && !locked ? actionButton("Delete", () => remove(name), "danger") : null);
    main.replaceChildren(make("h1", {}, "Snapshots"),
        make("p", {class: "note"}, snapshots.length ? "Open a snapshot to download or restore its files." : "There are no snapshots."),
        make("p", {}, admin ? actionButton("Create snapshot", create, "main") : null),
        make("ul", {class: "keys items"}, ...snapshots.reverse().map(row)));
}

/** @param {string} snapshot @param {string} ref */
async function restore(snapshot, ref) {
    const request = `rollback?path=${query(ref)}&at=${encode(snapshot)}`, name = lastName(ref);
    const {recovered, reverted, deleted} = await call("POST", `${request}&dry-run=yes`);
    const effect = `This recovers ${count(recovered, "deleted item")}, reverts ${count(reverted, "changed item")} and deletes ${count(deleted, "newer item")}. The current state stays in the history for its retention time.`;
    if (!await ask(`Restore “${name}” from “${snapshot}”?`, effect, "Restore", {danger: deleted + reverted > 0}))
        return;
    await call("POST", request);
    tell(`Restored “${name}” from “${snapshot}”.`);
}

/** @param {string} snapshot @param {Entry} entry */
function entryRow(snapshot, entry) {
    const folder = entry.type === "directory", at = encode(snapshot);
    const href = folder ? `#/snapshots/${at}${entry.ref}` : `api/1/file?path=${query(entry.ref)}&at=${at}`;
    return make("tr", {class: entry.type},
        make("td", {class: "name"}, make("div", {}, icon(entry.type), make("span", {}, make("a", {href, download: !folder}, entry.name)))),
        make("td", {class: "size"}, folder ? "" : size(entry.size)),
        make("td", {class: "time"}, moment(new Date(entry.mtime))),
        make("td", {class: "do"}, actionButton("Restore", () => restore(snapshot, entry.ref))));
}

/**
 * A snapshot of one policy does not keep the folders above its trees. The current folders then show the way.
 * @param {string} snapshot @param {string} ref
 */
async function listFolder(snapshot, ref) {
    try {
        const {entries, more} = await names("list", ref, snapshot);
        return {entries, note: more ? `Only the first ${count(entries.length, "item")} are shown.` : entries.length ? "" : "This folder was empty."};
    } catch (error) {
        if (!(error instanceof Error && "code" in error && error.code === "DFS_EPRUNED"))
            throw error;
        const {entries} = await names("list", ref);
        return {entries: entries.filter((entry) => entry.type === "directory"),
            note: "The snapshot does not cover this folder. These are its current subfolders, which the snapshot may cover."};
    }
}

/** @param {HTMLElement} main @param {string} place "", or "/SNAPSHOT/PATH" @returns {Promise<import("./main.js").View>} */
export async function showSnapshots(main, place) {
    const [first, ...parts] = place.split("/").filter(Boolean);
    if (!first) {
        await showList(main);
        return {};
    }
    const snapshot = lastName(first), ref = `/${parts.join("/")}`;
    const {entries, note} = await listFolder(snapshot, ref);
    main.replaceChildren(trail(ref, `#/snapshots/${first}`, `Snapshot ${snapshot}`), make("p", {class: "note"}, note),
        make("table", {class: "files"},
            make("thead", {}, make("tr", {}, make("th", {}, "Name"), make("th", {class: "size"}, "Size"), make("th", {class: "time"}, "Modified"),
                make("th", {class: "do"}, make("span", {class: "unseen"}, "Actions")))),
            rows(entries.map((entry) => () => entryRow(snapshot, entry)))));
    return {};
}
