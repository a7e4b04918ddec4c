// SPDX-License-Identifier: MPL-2.0
// The view of a folder. It offers only the controls that the user's permission allows.

import {copyAll, downloadZip, moveAll, outermost, removeAll, rename, restoreAll, showProblems} from "./actions.js";
import {call, hasCode, isWithin, lastName, names, parent, query, shownPath} from "./api.js";
import {bucketNote, showBucketVersions} from "./buckets.js";
import {actionButton, complain, make, menu, messageOf} from "./dom.js";
import {icon} from "./icons.js";
import {createLink, linksBelow} from "./links.js";
import {openFolder, openSearch} from "./listing.js";
import {allows, rightAt} from "./me.js";
import {showVersions} from "./past.js";
import {makeFolder} from "./picker.js";
import {parameter, setParameters} from "./place.js";
import {hasPreview, showPreview} from "./preview.js";
import {tightestQuotas} from "./quotas.js";
import {showSharing} from "./sharing.js";
import {FileTable, entryRow, trail} from "./table.js";
import {takeDrop, takeFiles} from "./uploads.js";
import {count, moment, userName} from "./words.js";

/** @typedef {import("./types.js").Entry} Entry */
/** @typedef {import("./types.js").Listing} Listing */
/** @typedef {import("./types.js").Removed} Removed */

const DAY_MS = 86400000;
const POLL_MS = 4000, POLL_MS_PER_ENTRY = 10; /* a long listing is renewed less often */

/** @param {Listing} folder */
const isVersioned = ({bucket}) => bucket !== undefined && bucket.versioning !== "off";
/** @param {Listing} folder */
const isVault = ({encryption}) => encryption === "end-to-end";
/** The add permission covers a user's own items for a day, so it never covers one whose last write is older.
 * @param {Listing} folder @param {Entry} entry */
const mayChange = (folder, {ref, written_at: written}) => allows(rightAt(parent(ref), folder), written && Date.now() - Date.parse(written) >= DAY_MS ? "write" : "add");
/** @param {Listing} folder @param {Entry} entry */
const mayRestore = (folder, {ref}) => allows(rightAt(parent(ref), folder), "add");
/** The view shows it while REF has a link. @param {string} ref */
const linkMark = (ref) => make("span", {class: "mark", title: "Shared by a link", "data-ref": ref, hidden: true}, icon("link"), make("span", {}, "Link"));
/** @param {Entry} entry */
const sharingMark = ({sharing}) => !sharing ? null : make("span", {class: "mark", title: sharing === "private" ? "Inherits no permissions" : "Shared with colleagues"},
    icon(sharing === "private" ? "lock" : "people"), make("span", {}, sharing === "private" ? "Private" : "Shared"));

/** @param {{name: string, ref: string, type: string}} entry @param {Listing} folder @param {() => Promise<boolean>} managesParent */
function folderChoices(entry, folder, managesParent) {
    const readable = !isVault(folder), links = readable && entry.ref !== "/", path = `path=${query(entry.ref)}`;
    return {"Download as ZIP": readable && `api/1/archive?format=zip&${path}`, "Download as .tar": readable && `api/1/archive?${path}`,
        "Share a link": links && (() => createLink(entry, "folder")), "Request files": links && allows(rightAt(entry.ref, folder), "add") && (() => createLink(entry, "upload")),
        "Sharing and quota": async () => showSharing(entry, await managesParent())};
}

/** @param {Entry} entry @param {Listing} folder */
function entryMenu(entry, folder) {
    const directory = entry.type === "directory", file = entry.type === "file";
    const readable = !isVault(folder), changeable = mayChange(folder, entry), right = rightAt(parent(entry.ref), folder), writable = allows(right, "write");
    return menu(entry.name, {
        ...directory ? folderChoices(entry, folder, async () => Boolean(folder.may_manage) || right === "manage") : {
            "Download": (file || entry.type === "symlink") && readable && `api/1/file?path=${query(entry.ref)}`,
            "Share a link": file && readable && (() => createLink(entry, "file")), "Who has access": file && (() => showSharing(entry, false)),
            "Version history": file && (() => showVersions(entry, writable))},
        "Bucket versions": isVersioned(folder) && (directory || file) && (() => showBucketVersions(entry, writable)),
        "Rename": changeable && (() => rename(entry)), "Move": changeable && (() => moveAll([entry])),
        "Copy": readable && (() => copyAll([entry])), "Delete": changeable && (() => removeAll([entry]))});
}

/** @param {Entry} entry @param {FileTable} table */
function nameLink(entry, table) {
    if (entry.type === "directory")
        return make("a", {href: `#/files${entry.ref}`}, entry.name);
    if (entry.type !== "file")
        return make("span", {}, entry.target ? `${entry.name} → ${entry.target}` : entry.name);
    return make("a", {href: `api/1/file?path=${query(entry.ref)}`, download: true, onclick: hasPreview(entry) && ((event) => {
        event.preventDefault();
        showPreview(entry, table);
    })}, entry.name);
}

/** @param {Removed} entry @param {boolean} restores @param {HTMLElement} box */
function deletedRow(entry, restores, box) {
    const {name, ref, snapshot} = entry, file = entry.type === "file", restore = () => restoreAll([entry]);
    const origin = [entry.removed_by && `Deleted by ${userName(entry.removed_by)}`, snapshot && `From the snapshot of ${moment(new Date(snapshot))}`];
    const lines = [`in ${shownPath(parent(ref))}`, origin.filter(Boolean).join(" · ")].map((text) => make("span", {class: "place", title: text}, text));
    return entryRow(entry, make("span", {}, name), {box, lines, controls: [restores ? Object.assign(actionButton("Restore", restore), {ariaLabel: `Restore ${name}`}) : null,
        menu(name, {"Restore": restores && restore, "Download": file && `api/1/deleted/file?path=${query(ref)}&at=${entry.at}&inode=${entry.inode}`,
            "Version history": file && !snapshot && (() => showVersions(entry, restores))})]});
}

/** Returns the check boxes of a list, and the bar with the actions on the selected entries. `run` returns false if the user cancels.
 * @param {() => FileTable} tableOf @param {{label: string, allows: (entry: Entry) => boolean, run: (entries: Entry[]) => Promise<unknown>}[]} actions */
function selection(tableOf, actions) {
    /** An action gets each entry as it was at its selection. @type {Map<string, Entry>} */
    const selected = new Map();
    let anchor = "";
    const check = () => tableOf().body.querySelectorAll("input").forEach((box) => box.checked = selected.has(box.value));
    /** @param {Entry[]} entries @param {boolean} on */
    const set = (entries, on) => {
        entries.forEach((entry) => on ? selected.set(entry.ref, entry) : selected.delete(entry.ref));
        const chosen = [...selected.values()];
        check();
        all.disabled = tableOf().loading;
        all.checked = selected.size > 0 && selected.size === tableOf().entries.length;
        all.indeterminate = !all.checked && selected.size > 0;
        total.textContent = `${selected.size.toLocaleString("en")} selected`;
        bar.hidden = selected.size === 0;
        buttons.forEach((button, i) => button.hidden = !chosen.every((entry) => actions[i]?.allows(entry)));
    };
    const clear = () => set([...selected.values()], false);
    /** @type {HTMLButtonElement[]} */
    const buttons = actions.map(({label, run}) => actionButton(label, async () => {
        const entries = [...selected.values()];
        if (bar.ariaBusy) /* a second click would repeat a long action */
            return;
        bar.ariaBusy = "true";
        if (await run(entries).finally(() => bar.ariaBusy = null) !== false)
            set(entries, false);
    }, label === "Delete" ? "danger" : ""));
    const total = make("strong", {role: "status"});
    const bar = make("section", {class: "selection", "aria-label": "Selection", hidden: true}, total, ...buttons,
        make("button", {type: "button", class: "quiet", "aria-label": "Clear the selection", onclick: clear}, "×"));
    /** @type {HTMLInputElement} */
    const all = make("input", {type: "checkbox", "aria-label": "Select all", onchange: () => set(tableOf().entries, all.checked)});
    /** With the Shift key, a box selects a range. @param {Entry} entry */
    const box = (entry) => {
        const input = make("input", {type: "checkbox", value: entry.ref, "aria-label": `Select ${entry.name}`});
        input.addEventListener("click", (event) => {
            const {entries} = tableOf(), ends = [anchor, entry.ref].map((end) => entries.findIndex((other) => other.ref === end));
            anchor = entry.ref;
            set(event.shiftKey && !ends.includes(-1) ? entries.slice(Math.min(...ends), Math.max(...ends) + 1) : [entry], input.checked);
        });
        return input;
    };
    /** Drops the entries that no longer exist. */
    const prune = () => {
        const present = new Set(selected.size > 0 ? tableOf().entries.map((entry) => entry.ref) : []);
        set([...selected.values()].filter((entry) => !present.has(entry.ref)), false);
    };
    return {bar, all, box, check, prune};
}

/** Returns a button that opens the browser's file dialog. @param {string} title @param {boolean} folder @param {string} ref */
function chooser(title, folder, ref) {
    const input = make("input", {type: "file", multiple: true, webkitdirectory: folder, hidden: true});
    input.addEventListener("change", () => {
        takeFiles(ref, [...input.files ?? []]);
        input.value = "";
    });
    return [make("button", {type: "button", class: folder ? "secondary" : "main", onclick: () => input.click()}, title), input];
}

/** @param {Listing} folder */
const encryptionNote = (folder) => make("p", {class: "note encrypted"}, icon("key"), isVault(folder)
    ? "This folder is end-to-end encrypted. Its files can be read and written only on a machine that has the key, and not in a browser."
    : "The files in this folder are stored encrypted.");

/** @param {HTMLElement} main @param {string} ref @param {boolean} uploads @param {AbortSignal} signal */
function acceptDrops(main, ref, uploads, signal) {
    for (const type of /** @type {const} */ (["dragover", "dragleave", "drop"]))
        document.addEventListener(type, (event) => {
            if (!event.dataTransfer?.types.includes("Files"))
                return;
            event.preventDefault();
            main.classList.toggle("drop", uploads && type === "dragover");
            if (type === "drop" && uploads)
                takeDrop(ref, event.dataTransfer).catch(complain);
            else if (type === "drop")
                complain("You cannot upload files to this folder.");
        }, {signal});
}

/** @param {HTMLElement} main @param {string} ref @returns {Promise<import("./main.js").View>} */
export async function showFiles(main, ref) {
    const folder = await openFolder(ref), adds = allows(folder.right, "add"), uploads = adds && !isVault(folder);
    const note = make("p", {class: "note", role: "status"}), quotas = make("div", {}, ...tightestQuotas(folder.quotas));
    const left = new AbortController(), self = {name: lastName(ref) || "/", ref, type: "directory"};
    let text = parameter("search"), showsDeleted = parameter("deleted") === "yes", turn = 0, failure = "", {stamp} = folder, pollAt = Date.now() + POLL_MS;
    const search = () => showsDeleted || text ? openSearch(ref, text, showsDeleted ? "deleted" : "search") : null;
    let results = search(), linked = new Set();
    const mark = () => main.querySelectorAll("[data-ref]").forEach((sign) => sign.toggleAttribute("hidden", !linked.has(sign.getAttribute("data-ref"))));
    const readLinks = () => linksBelow(ref).then(({public_grants: grants}) => linked = new Set(grants.map((grant) => grant.name && !grant.suspended && grant.ref))).then(mark, () => {});
    document.addEventListener("shared", readLinks, {signal: left.signal});

    const describe = () => {
        const problems = results?.problems ?? [], wanted = text && ` for “${text}”`, empty = table.entries.length === 0;
        const scope = results?.shallow ? "this folder (subfolders need an upgrade of the cluster)" : "this folder and its subfolders";
        note.replaceChildren(failure ? failure : empty && table.loading ? "Searching…" : showsDeleted ? `${table.total("deleted item")}${wanted} in ${scope}.`
            : text ? `${table.total("match", "matches")}${wanted}. ` : empty ? `This folder is empty.${uploads ? " Drop files here to upload them." : ""}` : table.total("item"));
        if (problems.length > 0)
            note.append(actionButton(`${count(problems.length, "folder")} not searched`, async () => showProblems("Folders that were not searched", problems)));
        note.classList.toggle("count", !results && !empty);
        table.element.classList.toggle("deleted", showsDeleted);
        table.element.querySelector("th.time button")?.replaceChildren(showsDeleted ? "Deleted" : "Modified");
        deleted.ariaPressed = String(showsDeleted);
        chosen.prune();
    };
    const readable = () => !showsDeleted && !isVault(folder), changeable = (/** @type {Entry} */ entry) => !showsDeleted && mayChange(folder, entry);
    const chosen = selection(() => table, [
        /* The address of an archive has no room for all names of a large folder. */
        {label: "Download ZIP", allows: readable, run: (entries) => downloadZip(ref, !text && !table.truncated && entries.length === table.entries.length ? [] : outermost(entries))},
        {label: "Copy", allows: readable, run: (entries) => copyAll(outermost(entries))},
        {label: "Move", allows: changeable, run: (entries) => moveAll(outermost(entries))},
        {label: "Delete", allows: changeable, run: (entries) => removeAll(outermost(entries))},
        {label: "Restore", allows: (entry) => showsDeleted && mayRestore(folder, entry), run: (entries) => restoreAll(/** @type {Removed[]} */ (entries))}]);
    /** @type {FileTable} */
    const table = new FileTable((entry) => showsDeleted ? deletedRow(/** @type {Removed} */ (entry), mayRestore(folder, entry), chosen.box(entry))
        : entryRow(entry, nameLink(entry, table), {box: chosen.box(entry), pictured: !isVault(folder), marks: [sharingMark(entry), linkMark(entry.ref)], controls: [entryMenu(entry, folder)],
            lines: text ? [make("a", {class: "place", href: `#/files${parent(entry.ref)}`}, `in ${shownPath(parent(entry.ref))}`)] : []}),
    {selectAll: chosen.all, changed: describe, drawn: () => [chosen.check(), mark()]});
    const heading = trail(ref), managesParent = () => names("list", parent(ref), "&limit=1").then((above) => Boolean(above.may_manage), () => false);
    heading.append(linkMark(ref), allows(folder.right, "read") && menu("this folder", folderChoices(self, folder, managesParent)) || "");

    /** @param {Listing} fresh */
    const adopt = (fresh) => {
        quotas.replaceChildren(...tightestQuotas(fresh.quotas));
        [stamp, failure] = [fresh.stamp, ""];
    };
    /** Returns a handler that puts an error in the place of the list, unless a later load has begun. The next poll tries again. */
    const failed = (mine = turn) => (/** @type {unknown} */ error) => {
        if (mine !== turn)
            return;
        [stamp, failure] = ["", messageOf(error)];
        void table.show({entries: [], more: false, load: async () => {}});
    };
    const reload = async (stay = true) => {
        const mine = ++turn, fresh = await openFolder(ref);
        if (mine !== turn || left.signal.aborted)
            return;
        adopt(fresh);
        results = search();
        await Promise.all([table.show(results ?? fresh, stay && !table.loading), readLinks()]);
    };
    /** @param {string} newText @param {boolean} newDeleted */
    const go = (newText, newDeleted) => {
        [text, showsDeleted, failure] = [newText, newDeleted, ""];
        setParameters({search: text, deleted: showsDeleted ? "yes" : ""}, true);
        void table.show({entries: [], more: true, load: () => new Promise(() => {})}); /* the old rows and their selection end at once */
        return reload(false).catch(failed());
    };
    const deleted = actionButton("Show deleted", () => go(text, !showsDeleted), "secondary");

    const input = make("input", {type: "search", placeholder: "Search", value: text, "aria-label": "Search this folder and its subfolders"});
    const find = (/** @type {Event} */ event) => {
        event.preventDefault();
        void go(input.value.trim(), showsDeleted);
    };
    input.addEventListener("input", (event) => input.value || !text || find(event));

    /** A phone shows the secondary tools only on request. @type {HTMLButtonElement} */
    const more = make("button", {type: "button", class: "more", "aria-expanded": String(showsDeleted), onclick: () => more.ariaExpanded = String(more.ariaExpanded !== "true")}, "More");
    main.className = "folder";
    main.replaceChildren(heading, quotas, make("div", {class: "about"}, folder.encryption ? encryptionNote(folder) : null, folder.bucket ? bucketNote(folder.bucket) : null),
        make("div", {class: "tools"}, make("form", {role: "search", onsubmit: find}, input), ...uploads ? chooser("Upload files", false, ref) : [], allows(folder.right, "read") ? more : null,
            ...uploads ? chooser("Upload folder", true, ref) : [],
            adds ? actionButton("New folder", async () => await makeFolder(ref) && reload(), "secondary") : null, allows(folder.right, "read") ? deleted : null,
            isVersioned(folder) ? actionButton("All versions", () => showBucketVersions(self, allows(folder.right, "write")), "secondary") : null),
        chosen.bar, note, table.element);
    const loaded = Promise.all([table.show(results ?? folder), readLinks()]).catch(failed());

    /* A burst of changes causes one reload at a time. */
    let queue = Promise.resolve(), queued = false;
    document.addEventListener("stored", (event) => {
        if (queued || !(event instanceof CustomEvent) || !isWithin(event.detail, ref))
            return;
        queued = true;
        queue = queue.then(() => {
            queued = false;
            return reload();
        }).catch(complain);
    }, {signal: left.signal});
    acceptDrops(main, ref, uploads, left.signal);

    /** Shows the changes of other users, unless that would move something that the user is working with. */
    const poll = async () => {
        const mine = turn;
        const isIdle = () => mine === turn && !table.loading && !left.signal.aborted && !document.hidden && !results && chosen.bar.hidden &&
            !document.querySelector("dialog[open], .menu[open]");
        if (!isIdle() || (await call("GET", `stamp?path=${query(ref)}`)).stamp === stamp)
            return;
        const fresh = await openFolder(ref, undefined, "&passive=yes");
        while (fresh.more && !table.truncated && isIdle())
            await fresh.load();
        if (!isIdle())
            return;
        adopt(fresh);
        await table.show(fresh, true);
    };
    return {loaded, async update() {
        if (Date.now() < pollAt)
            return;
        pollAt = Infinity;
        const show = failed(); /* the health line reports an outage */
        await poll().catch((error) => ["DFS_ENOENT", "DFS_ENOTDIR", "DFS_EPERM"].some((code) => hasCode(error, code)) && show(error));
        pollAt = Date.now() + POLL_MS + POLL_MS_PER_ENTRY * table.entries.length;
    }, leave() {
        left.abort();
        table.close();
    }};
}
