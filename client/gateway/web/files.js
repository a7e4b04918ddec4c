// SPDX-License-Identifier: MPL-2.0
// The view of a folder. It offers only the controls that the user's permission allows.

import {copyAll, downloadZip, moveAll, outermost, removeAll, rename, showProblems} from "./actions.js";
import {call, isWithin, lastName, parent, query, shownPath} from "./api.js";
import {bucketNote, showBucketVersions} from "./buckets.js";
import {deletedView} from "./deleted.js";
import {actionButton, complain, make} from "./dom.js";
import {icon} from "./icons.js";
import {openFolder, openSearch} from "./listing.js";
import {allows} from "./me.js";
import {remove, showVersions} from "./past.js";
import {makeFolder} from "./picker.js";
import {hasPreview, showPreview} from "./preview.js";
import {tightestQuotas} from "./quotas.js";
import {createLink} from "./create_link.js";
import {showSharing} from "./sharing.js";
import {FileTable, entryRow, trail} from "./table.js";
import {takeDrop, takeFiles} from "./uploads.js";
import {count} from "./words.js";

/** @typedef {import("./types.js").Entry} Entry */
/** @typedef {import("./types.js").Listing} Listing */

const DAY_MS = 86400000;
const POLL_MS = 4000, POLL_MS_PER_ENTRY = 10; /* a long listing is renewed less often */

/** @param {Listing} folder */
const isVersioned = ({bucket}) => bucket !== undefined && bucket.versioning !== "off";
/** @param {Listing} folder */
const isVault = ({encryption}) => encryption === "end-to-end";
/** The add permission covers a user's own items for a day, so it never covers one whose last write is older.
 * @param {Listing} folder @param {Entry} entry */
const mayChange = ({right}, {written_at: written}) => allows(right, written && Date.now() - Date.parse(written) >= DAY_MS ? "write" : "add");

/** @param {Entry} entry @param {Listing} folder */
function menu(entry, folder) {
    const directory = entry.type === "directory", file = entry.type === "file";
    const readable = !isVault(folder), changeable = mayChange(folder, entry), writable = allows(folder.right, "write");
    const summary = make("summary", {"aria-label": `Actions for ${entry.name}`}, icon("more"));
    const close = () => {
        details.open = false;
        summary.focus();
    };
    /** @param {boolean} offered @param {string} label @param {() => Promise<unknown>} action @param {string} [style] */
    const button = (offered, label, action, style) => offered ? actionButton(label, () => {
        close();
        return action();
    }, style) : null;
    /** @param {boolean} offered @param {string} label @param {string} route */
    const link = (offered, label, route) => offered && readable ? make("a", {href: `api/1/${route}path=${query(entry.ref)}`, download: true, onclick: close}, label) : null;
    const details = make("details", {class: "menu"}, summary, make("div", {},
        link(file || entry.type === "symlink", "Download", "file?"), link(directory, "Download as ZIP", "archive?format=zip&"), link(directory, "Download as .tar", "archive?"),
        button(file, "Version history", () => showVersions(entry, writable)),
        button(isVersioned(folder) && (directory || file), "Bucket versions", () => showBucketVersions(entry, writable)),
        button(changeable, "Rename", () => rename(entry)), button(changeable, "Move", () => moveAll([entry])),
        button(readable, "Copy", () => copyAll([entry])),
        button((file || directory) && readable, "Share a link", () => createLink(entry, file ? "file" : "folder")),
        button(directory && readable, "Request files", () => createLink(entry, "upload")),
        button(file, "Who has access", () => showSharing(entry, false)),
        button(directory, "Sharing and quota", () => showSharing(entry, Boolean(folder.may_manage))),
        button(changeable, "Delete", () => remove(entry), "danger")));
    details.addEventListener("keydown", (event) => event.key === "Escape" && close());
    details.addEventListener("focusout", (event) => {
        if (event.relatedTarget instanceof Node && !details.contains(event.relatedTarget))
            details.open = false;
    });
    return details;
}

/** @param {Entry} entry @param {FileTable} table */
function nameLink(entry, table) {
    if (entry.type === "directory")
        return make("a", {href: `#/files${entry.ref}`}, entry.name);
    if (entry.type !== "file")
        return make("span", {}, entry.target ? `${entry.name} → ${entry.target}` : entry.name);
    const link = make("a", {href: `api/1/file?path=${query(entry.ref)}`, download: true}, entry.name);
    if (hasPreview(entry))
        link.addEventListener("click", (event) => {
            event.preventDefault();
            showPreview(entry, table);
        });
    return link;
}

/** Returns the check boxes of a table, and the bar with the actions on the selected entries.
 * @param {string} ref @param {Listing} folder @param {() => FileTable} tableOf */
function selection(ref, folder, tableOf) {
    /** @type {Map<string, Entry>} */
    const selected = new Map();
    let anchor = "";
    /** @param {Entry[]} entries @param {boolean} on */
    const set = (entries, on) => {
        entries.forEach((entry) => on ? selected.set(entry.ref, entry) : selected.delete(entry.ref));
        draw();
    };
    const clear = () => set([...selected.values()], false);
    /** ACTION returns false if the user has canceled it. @param {string} label @param {(entries: Entry[]) => Promise<unknown>} action @param {string} [style] */
    const button = (label, action, style) => actionButton(label, async () => await action(outermost([...selected.values()])) !== false && clear(), style);
    const total = make("strong", {role: "status"}), changes = [button("Move", moveAll), button("Delete", removeAll, "danger")];
    const bar = make("section", {class: "selection", "aria-label": "Selection", hidden: true}, total,
        ...isVault(folder) ? [] : [button("Download ZIP", (entries) => downloadZip(ref, entries)), button("Copy", copyAll)], ...changes,
        make("button", {type: "button", class: "quiet", "aria-label": "Clear the selection", onclick: clear}, "×"));
    const all = make("input", {type: "checkbox", "aria-label": "Select all on this page"});
    all.addEventListener("change", () => set(tableOf().visible, all.checked));
    const draw = () => {
        const {body, visible} = tableOf();
        body.querySelectorAll("input").forEach((box) => box.checked = selected.has(box.value));
        all.checked = visible.every((entry) => selected.has(entry.ref));
        all.indeterminate = !all.checked && selected.size > 0;
        total.textContent = `${selected.size} selected`;
        bar.hidden = selected.size === 0;
        changes.forEach((change) => change.hidden = ![...selected.values()].every((entry) => mayChange(folder, entry)));
    };
    /** With the Shift key, a box selects a range. @param {Entry} entry */
    const box = (entry) => {
        const input = make("input", {type: "checkbox", value: entry.ref, "aria-label": `Select ${entry.name}`});
        input.addEventListener("click", (event) => {
            const {visible} = tableOf(), ends = [anchor, entry.ref].map((end) => visible.findIndex((other) => other.ref === end));
            anchor = entry.ref;
            set(event.shiftKey && !ends.includes(-1) ? visible.slice(Math.min(...ends), Math.max(...ends) + 1) : [entry], input.checked);
        });
        return input;
    };
    /** Drops the entries that no longer exist. */
    const prune = () => {
        const present = new Set(tableOf().source.entries.map((entry) => entry.ref));
        set([...selected.values()].filter((entry) => !present.has(entry.ref)), false);
    };
    return {bar, all, box, draw, prune};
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
    const note = make("p", {class: "note", role: "status"}), quotas = make("div", {}, ...tightestQuotas(folder.quotas)), removed = deletedView(ref, folder.right);
    const left = new AbortController();
    /** @type {ReturnType<typeof openSearch> | null} */
    let results = null;
    let text = "", turn = 0, {stamp} = folder, pollAt = Date.now() + POLL_MS;

    const describe = () => {
        const {entries, more} = table.source, problems = results?.problems ?? [];
        chosen.draw();
        note.replaceChildren(results ? more && entries.length === 0 ? "Searching…" : `${count(entries.length, "match", "matches")} for “${text}”${more ? " so far" : ""}. `
            : entries.length === 0 ? `This folder is empty.${uploads ? " Drop files here to upload them." : ""}` : "");
        if (problems.length > 0)
            note.append(actionButton(`${count(problems.length, "folder")} not searched`, async () => showProblems("Folders that were not searched", problems)));
    };
    const chosen = selection(ref, folder, () => table);
    /** @type {FileTable} */
    const table = new FileTable((entry) => entryRow(entry, nameLink(entry, table), {box: chosen.box(entry), controls: menu(entry, folder),
        place: results && make("a", {class: "place", href: `#/files${parent(entry.ref)}`}, `in ${shownPath(parent(entry.ref))}`)}), chosen.all, describe);

    const reload = async (stay = true) => {
        const mine = ++turn;
        const fresh = await openFolder(ref), showsDeleted = deleted.ariaPressed === "true";
        if (mine !== turn || left.signal.aborted)
            return;
        quotas.replaceChildren(...tightestQuotas(fresh.quotas));
        stamp = fresh.stamp;
        if (showsDeleted) {
            table.stop();
            return removed.show(text, stay);
        }
        removed.close();
        results = text ? openSearch(ref, text) : null;
        await table.show(results ?? fresh, stay);
        chosen.prune();
    };
    /** @type {HTMLButtonElement} */
    const deleted = actionButton("Show deleted", async () => {
        deleted.ariaPressed = String(deleted.ariaPressed !== "true");
        reload(false).catch(complain);
    }, "secondary");
    deleted.ariaPressed = "false";

    const input = make("input", {type: "search", placeholder: "Search", "aria-label": "Search this folder and its subfolders"});
    const search = make("form", {role: "search"}, input);
    const find = (/** @type {Event} */ event) => {
        event.preventDefault();
        text = input.value.trim();
        reload(false).catch(complain);
    };
    search.addEventListener("submit", find);
    input.addEventListener("input", (event) => input.value || find(event));

    /** A phone shows the secondary tools only on request. @type {HTMLButtonElement} */
    const more = make("button", {type: "button", class: "more", "aria-expanded": "false", onclick: () => more.ariaExpanded = String(more.ariaExpanded !== "true")}, "More");
    main.className = "folder";
    main.replaceChildren(trail(ref), quotas, make("div", {class: "about"}, folder.encryption ? encryptionNote(folder) : null, folder.bucket ? bucketNote(folder.bucket) : null),
        make("div", {class: "tools"}, search, ...uploads ? chooser("Upload files", false, ref) : [], allows(folder.right, "read") ? more : null,
            ...uploads ? chooser("Upload folder", true, ref) : [],
            adds ? actionButton("New folder", async () => await makeFolder(ref) && reload(), "secondary") : null, allows(folder.right, "read") ? deleted : null,
            isVersioned(folder) ? actionButton("All versions", () => showBucketVersions({name: lastName(ref) || "/", ref}, allows(folder.right, "write")), "secondary") : null),
        removed.element, chosen.bar, note, table.element);
    await table.show(folder);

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
        const mine = turn, {page} = table;
        const isIdle = () => mine === turn && page === table.page && !left.signal.aborted && !document.hidden && !results && chosen.bar.hidden &&
            deleted.ariaPressed !== "true" && !document.querySelector("dialog[open], .menu[open]");
        if (!isIdle() || (await call("GET", `stamp?path=${query(ref)}`)).stamp === stamp)
            return;
        const fresh = await openFolder(ref, undefined, "&passive=yes");
        while (fresh.more && fresh.entries.length < table.source.entries.length && isIdle())
            await fresh.load();
        if (!isIdle())
            return;
        stamp = fresh.stamp;
        quotas.replaceChildren(...tightestQuotas(fresh.quotas));
        await table.show(fresh, true);
    };
    return {async update() {
        if (Date.now() < pollAt)
            return;
        pollAt = Infinity;
        await poll().catch(() => {}); /* the health line reports an outage, and the next poll tries again */
        pollAt = Date.now() + POLL_MS + POLL_MS_PER_ENTRY * table.source.entries.length;
    }, leave() {
        left.abort();
        table.stop();
        removed.close();
    }};
}
