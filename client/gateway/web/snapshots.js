// SPDX-License-Identifier: MPL-2.0
// The views of snapshots: their list, and the folders inside one.

import {call, encode, hasCode, isWithin, lastName, query} from "./api.js";
import {actionButton, ask, askAndRun, complain, item, make, tell} from "./dom.js";
import {openFolder} from "./listing.js";
import {allows, me} from "./me.js";
import {FileTable, entryRow, trail} from "./table.js";
import {count, duration} from "./words.js";

/** @typedef {import("./types.js").Entry} Entry */
/** @typedef {{name: string, time: string, user: string, partial: boolean, seconds_left: number | null, seconds_locked: number}} Snapshot */

/** @param {HTMLElement} main */
async function showList(main) {
    const {snapshots} = await call("GET", "snapshots"), {admin} = me;
    const create = async () => {
        const created = await askAndRun("Create snapshot", "A snapshot keeps the current state of all files. It uses space only when files change.", "Create", {
            fields: {"Name": "", "Delete after (optional, such as 30d)": ""}, check: ([name = ""]) => name.trim() !== "",
        }, ([name = "", lifetime = ""]) => call("POST", `snapshots?name=${encode(name.trim())}&for=${encode(lifetime.trim())}`).then(() => true));
        if (created)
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
    /* The second plan also undoes moves into places with fewer readers. */
    const {recovered, reverted, deleted, permissions, missing_versions: missing} = await call("POST", `${request}&dry-run=yes`).catch((error) =>
        call("POST", `${request}&dry-run=yes&permissions=yes`).catch(() => Promise.reject(error)));
    const omitted = missing === 0 ? "" : ` It does not bring back ${missing ? count(missing, "deleted noncurrent version") : "deleted noncurrent versions"}.`;
    const effect = `This recovers ${count(recovered, "deleted item")}, reverts ${count(reverted, "changed item")} and deletes ${count(deleted, "newer item")}.${omitted} The current state stays in the history for its retention time.`;
    const fields = permissions ? {[`Also roll back the permissions of ${count(permissions, "item")}, which can bring back revoked access`]: false} : {};
    if (!await askAndRun(`Restore “${name}” from “${snapshot}”?`, effect, "Restore", {danger: deleted + reverted > 0, fields},
        ([rollBack]) => call("POST", rollBack ? `${request}&permissions=yes` : request).then(() => true)))
        return;
    tell(`Restored “${name}” from “${snapshot}”.`);
}

/** @param {string} snapshot @param {Entry} entry @param {boolean} restores */
function snapshotRow(snapshot, entry, restores) {
    const folder = entry.type === "directory", at = encode(snapshot);
    const href = folder ? `#/snapshots/${at}${entry.ref}` : `api/1/file?path=${query(entry.ref)}&at=${at}`;
    return entryRow(entry, make("a", {href, download: !folder}, entry.name), {controls: restores ? [actionButton("Restore", () => restore(snapshot, entry.ref))] : []});
}

/**
 * A snapshot of one policy does not keep the folders above its trees. The current folders then show the way.
 * @param {string} snapshot @param {string} ref
 */
async function listFolder(snapshot, ref) {
    try {
        const folder = await openFolder(ref, snapshot);
        return {folder, note: folder.entries.length ? "" : "This folder was empty."};
    } catch (error) {
        if (!hasCode(error, "DFS_EPRUNED"))
            throw error;
        const folder = await openFolder(ref);
        while (folder.more)
            await folder.load();
        return {folder: {...folder, entries: folder.entries.filter((entry) => entry.type === "directory")},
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
    const {folder, note} = await listFolder(snapshot, ref);
    /* A folder that no longer exists has no permission to report, so the shared folders above it count too. */
    const restores = (/** @type {Entry} */ entry) => me.admin || allows(folder.right, "write") ||
        Boolean(me.shared?.some((shared) => isWithin(entry.ref, shared.ref) && allows(shared.right, "write")));
    const status = make("p", {class: "note", role: "status"});
    /** @type {FileTable} */
    const table = new FileTable((entry) => snapshotRow(snapshot, entry, restores(entry)), {changed: () => status.textContent = note || table.total("item")});
    main.replaceChildren(trail(ref, `#/snapshots/${first}`, `Snapshot ${snapshot}`), status, table.element);
    return {loaded: table.show(folder).catch(complain), leave: () => table.close()};
}
