// SPDX-License-Identifier: MPL-2.0
// The queue of uploads. A few run at a time, and only in a session of the user who has selected them.

import {NotLoggedIn, alreadyExists, below, call, hasCode, isTemporary, lastName, numbered, parent, shownPath} from "./api.js";
import {make, messageOf, need, update} from "./dom.js";
import {me} from "./me.js";
import {isConflict, isStored, place, release, send} from "./send.js";
import {describeTwin, readTwins} from "./twins.js";
import {count, list as listOf, moment, size, userName} from "./words.js";

const AT_ONCE = 3;
const SHOWN = 50; /* lines; the others are counted */
const AGAIN_MS = 3000; /* after a broken connection, and between two checks for a login */
const EXISTS = "An item with this name already exists.";

/**
 * The items of one selection, which USER uploads to FOLDER. `refs` has their paths and those of their folders.
 * `listings` has the existing entries of each folder, from before the first upload into it.
 * @typedef {{folder: string, user: number, userName: string, refs: Set<string>, listings: Map<string, ReturnType<typeof readTwins>>}} Batch
 *
 * An upload without a `file` creates a directory. One that is `paused` continues by itself.
 * `checked` means that the file was compared with the existing item, if there is one.
 * `conflict` is the version of the item `existing` that `text` describes, or 0 if that item cannot be replaced.
 * After Keep both, `choice` is the number that `ref` adds to the name `wanted`. It rises until the name is free.
 * @typedef {import("./send.js").Transfer & {batch: Batch, file: File | null, state: "waiting" | "sending" | "paused" | "failed", checked: boolean,
 *   sent: number, text: string, line: HTMLElement | null, conflict: number | null, existing: string, wanted: string, choice: number}} Upload
 */
/** @type {Set<Upload>} */
const uploads = new Set();
const box = need("uploads");
const title = make("strong", {}), questions = make("div"), list = make("ul", {});
const totals = {uploaded: 0, unchanged: 0, skipped: 0};
/** The ID of the user who is logged in. @type {number | null} */
let uploader = null;
let loginCheck = 0;

/** @param {Upload} upload */
const isOwn = (upload) => upload.user === uploader;
/** @param {Upload} upload */
const hasFailed = (upload) => upload.state === "failed" && upload.conflict === null;
/** @param {Upload} upload */
const hasConflict = (upload) => upload.conflict !== null;

/** @param {Upload} upload */
function removeLine(upload) {
    upload.line?.remove();
    upload.line = null;
}

/** @param {Upload} upload */
function drop(upload) {
    upload.cancel.abort();
    release(upload);
    uploads.delete(upload);
    removeLine(upload);
}

/** @param {Upload} upload */
function skip(upload) {
    totals.skipped++;
    drop(upload);
}

/** @param {Upload} upload @param {Partial<Upload>} [decision] */
function requeue(upload, decision) {
    Object.assign(upload, {state: "waiting", conflict: null, text: "", sent: 0}, decision);
    drawLine(upload);
}

/** @param {Upload} upload */
function nextName({wanted, choice}) {
    return {ref: numbered(wanted, choice + 1, true), choice: choice + 1, replace: 0};
}

/** @param {Upload} upload */
const keepBoth = (upload) => requeue(upload, nextName(upload));
/** @param {Upload} upload */
const replace = (upload) => upload.conflict && requeue(upload, {ref: upload.existing, replace: upload.conflict});

/** Returns a button that applies ACT to the uploads that CHOOSE returns. @param {string} label @param {() => Upload[]} choose @param {(upload: Upload) => unknown} act */
const button = (label, choose, act) => make("button", {type: "button", onclick: () => {
    choose().forEach((upload) => act(upload));
    goOn();
}}, label);

/**
 * Finds the place of WANTED, and the item that has its name or a twin of it. A folder merges with its twin.
 * Twins within one selection stay separate items. `isNew` means that the place is known to be free.
 * @param {Batch} batch @param {string} wanted
 * @returns {Promise<{ref: string, item?: import("./twins.js").Twin, isNew: boolean}>}
 */
async function locate(batch, wanted) {
    /** @param {string} folder @param {string} ref */
    const moved = (folder, ref) => `${folder === "/" ? "" : folder}${ref.slice(ref.lastIndexOf("/"))}`;
    const above = parent(wanted) === batch.folder ? {ref: batch.folder, item: undefined, isNew: false} : await locate(batch, parent(wanted));
    const folder = above.item?.type === "directory" ? above.item.ref : above.ref, ref = moved(folder, wanted);
    if (above.isNew)
        return {ref, isNew: true};
    const listing = batch.listings.get(folder) ?? readTwins(folder, `&only-user=${batch.user}`);
    batch.listings.set(folder, listing);
    const {find, more} = await listing.catch((error) => {
        batch.listings.delete(folder);
        throw error;
    });
    const item = find(ref).find((twin) => twin.ref === ref) ?? find(ref).find((twin) => !batch.refs.has(moved(parent(wanted), twin.ref)));
    return {ref, item, isNew: !item && !more};
}

/** Describes the item REF that is in the way, or returns null if it is gone. @param {Upload} upload @param {string} ref */
async function describeConflict(upload, ref) {
    const exists = lastName(ref) === lastName(upload.wanted) ? EXISTS : describeTwin(ref);
    try {
        const {type, version, size: bytes, mtime, written} = await call("GET", `current?${place(upload, ref)}`);
        const facts = `It has ${size(bytes)}, and was saved${written?.user ? ` by ${userName(written.user)}` : ""} at ${moment(new Date(written?.time ?? mtime))}.`;
        return type === "directory" ? {conflict: 0, text: exists}
            : {conflict: version, existing: ref, text: `${upload.replace ? "The file was not replaced, because it has changed in the meantime." : exists} ${facts}`};
    } catch (error) {
        if (hasCode(error, "DFS_ENOENT"))
            return null;
        if (hasCode(error, "DFS_EPERM"))
            return {conflict: 0, text: exists};
        throw error;
    }
}

/** Returns null if the user must decide about an existing item. @param {Upload} upload @param {File} file @returns {Promise<keyof typeof totals | null>} */
async function store(upload, file) {
    const progress = (/** @type {number} */ bytes) => {
        upload.sent = bytes;
        upload.line?.querySelector("progress")?.setAttribute("value", String(bytes));
    };
    if (!upload.checked) {
        const {ref, item} = await locate(upload.batch, upload.wanted);
        if (item?.type === "file" && item.size === file.size && await isStored(upload, item.ref, file, progress))
            return "unchanged";
        const conflict = item && await describeConflict(upload, item.ref);
        Object.assign(upload, {ref, checked: true}, conflict);
        if (conflict)
            return null;
    }
    for (;; Object.assign(upload, nextName(upload))) {
        if (upload.choice > 1) {
            const {ref, item} = await locate(upload.batch, numbered(upload.wanted, upload.choice, true));
            upload.ref = ref;
            if (item)
                continue;
        }
        try {
            await send(upload, file, progress);
            return "uploaded";
        } catch (error) {
            if (!isConflict(error) && !hasCode(error, "DFS_EISDIR"))
                throw error;
        }
        if ((upload.broke || upload.choice === 1) && await isStored(upload, upload.ref, file, progress))
            return upload.broke ? "uploaded" : "unchanged";
        if (upload.choice === 1) {
            Object.assign(upload, await describeConflict(upload, upload.ref) ?? {replace: 0, text: "The existing file was moved or deleted in the meantime."});
            return null;
        }
    }
}

/** @param {Upload} upload @returns {Promise<keyof typeof totals>} */
async function makeDirectory(upload) {
    const {ref, item} = await locate(upload.batch, upload.wanted);
    if (item?.type === "directory")
        return "unchanged";
    upload.ref = ref;
    await call("POST", `directory?${place(upload)}`).catch((error) => {
        if (!alreadyExists(error) || item?.type === "file") /* the upload of a file in it may have created it */
            throw error;
    });
    return "uploaded";
}

/** @param {Upload} upload */
function drawLine(upload) {
    if (!upload.line) {
        if (list.childElementCount >= SHOWN || !isOwn(upload) || !uploads.has(upload))
            return;
        upload.line = make("li", {});
        list.append(upload.line);
    }
    const name = lastName(upload.ref), self = () => [upload];
    const total = upload.file?.size ?? 0;
    const bar = make("progress", {max: String(Math.max(total, 1)), "aria-label": `Progress of ${name}`});
    const close = button("×", self, skip);
    bar.value = upload.sent;
    close.className = "quiet";
    close.ariaLabel = `${hasConflict(upload) ? "Skip" : hasFailed(upload) ? "Dismiss" : "Cancel"} ${name}`;
    upload.line.className = hasConflict(upload) ? "conflict" : upload.state;
    upload.line.replaceChildren(make("span", {class: "name", title: shownPath(upload.ref)}, name),
        upload.text ? make("span", {class: "why", role: "alert"}, upload.text) : bar,
        make("span", {class: "size"}, size(total)),
        ...hasFailed(upload) ? [button("Retry", self, requeue)] : [],
        ...hasConflict(upload) ? [make("div", {class: "choices"}, button("Keep both", self, keepBoth), upload.conflict ? button("Replace", self, replace) : null)] : [],
        close);
}

/** @param {Upload} upload */
async function run(upload) {
    upload.state = "sending";
    drawLine(upload);
    try {
        const result = await (upload.file ? store(upload, upload.file) : makeDirectory(upload));
        if (!result)
            upload.state = "failed";
        else if (uploads.has(upload)) {
            totals[result]++;
            drop(upload);
            if (result === "uploaded")
                document.dispatchEvent(new CustomEvent("stored", {detail: parent(upload.ref)}));
        }
    } catch (error) {
        upload.state = isTemporary(error) ? "paused" : "failed";
        upload.text = `${messageOf(error)}${isTemporary(error) ? " The upload will continue automatically." : ""}`;
        if (error instanceof NotLoggedIn) {
            requeue(upload);
            if (isOwn(upload))
                noteSession(null);
        } else if (isTemporary(error)) {
            upload.broke = true;
            setTimeout(() => {
                requeue(upload);
                goOn();
            }, AGAIN_MS);
        }
    }
    drawLine(upload);
    goOn();
}

/** Runs and shows only the uploads of the user with this ID. @param {number | null} id */
export function setUploader(id) {
    if (id !== uploader)
        cancel([]); /* the totals belong to the previous user */
    uploader = id;
    [...uploads].filter((upload) => !isOwn(upload)).forEach(removeLine);
    goOn();
}

/** @param {number | null} id */
function noteSession(id) {
    setUploader(id);
    document.dispatchEvent(new Event("session"));
}

/** A login in another tab changes only the cookie, so the gateway is polled. */
async function checkForLogin() {
    for (const user of new Set([...uploads].map((upload) => upload.user)))
        if (user !== uploader && await call("GET", `status?only-user=${user}`).then(() => true, () => false))
            noteSession(user);
    loginCheck = 0;
    goOn();
}

/** @param {Upload[]} some */
function cancel(some) {
    some.forEach(drop);
    if (uploads.size === 0)
        totals.uploaded = totals.unchanged = totals.skipped = 0;
    goOn();
}

export const cancelOwnUploads = () => cancel([...uploads].filter(isOwn));

/** @param {string} text @param {...(HTMLElement | null)} controls */
const question = (text, ...controls) => make("div", {role: "group", "aria-label": text}, make("p", {}, text), make("div", {class: "choices"}, ...controls));

/** The question about conflicts waits until all files are compared, so that it is asked once. @param {Upload[]} own @param {Upload[]} held */
function drawQuestions(own, held) {
    const conflicts = () => [...uploads].filter(isOwn).filter(hasConflict), failures = () => [...uploads].filter(isOwn).filter(hasFailed);
    const differing = own.filter(hasConflict), failed = own.filter(hasFailed).length;
    const complete = own.every((upload) => upload.checked || !upload.file || upload.state === "failed");
    update(questions, [
        held.length > 0 && question(`The upload of ${count(held.length, "item")} continues when ${listOf([...new Set(held.map(({batch}) => batch.userName))])} logs in again. Keep this tab open.`,
            make("a", {href: ".", target: "_blank"}, "Log in with another tab")),
        complete && differing.length > 1 && question(`${count(differing.length, "file")} differ from the existing items of the same name.`,
            differing.some(({conflict}) => conflict) ? button("Replace all", conflicts, replace) : null, button("Keep both", conflicts, keepBoth), button("Skip all", conflicts, skip)),
        failed > 1 && question(`${count(failed, "item")} could not be uploaded.`, button("Retry all", failures, requeue)),
    ].filter((element) => element instanceof HTMLElement));
}

/** Starts uploads up to the limit, and shows the state of the queue. */
function goOn() {
    const own = [...uploads].filter(isOwn), held = [...uploads].filter((upload) => !isOwn(upload));
    let sending = own.filter((u) => u.state === "sending" || u.state === "paused").length;
    for (const upload of own)
        if (upload.state === "waiting" && sending < AT_ONCE) {
            sending++;
            run(upload);
        } else if (!upload.line)
            drawLine(upload);
    if (held.length > 0)
        loginCheck ||= setTimeout(checkForLogin, AGAIN_MS);
    const failed = own.filter(hasFailed).length, conflicts = own.filter(hasConflict).length, left = own.length - failed - conflicts;
    const {uploaded, unchanged, skipped} = totals;
    title.textContent = left > 0 ? `Uploading ${count(left, "item")}` : failed > 0 ? `${count(failed, "upload")} failed`
        : conflicts > 0 ? `${count(conflicts, "upload needs", "uploads need")} a decision` : held.length > 0 ? "Uploads are paused"
            : `${count(uploaded, "item")} uploaded${unchanged ? `, ${unchanged.toLocaleString("en")} unchanged` : ""}${skipped ? `, ${skipped.toLocaleString("en")} skipped` : ""}`;
    drawQuestions(own, held);
    box.hidden = uploads.size + uploaded + unchanged === 0;
    if (!box.firstChild)
        box.append(make("div", {class: "line"}, title, make("button", {type: "button", class: "quiet", "aria-label": "Cancel all and close", onclick: () => cancel([...uploads])}, "×")), questions, list);
}

/** @typedef {{ref: string, file: File | null}} Selected */

/** @param {string} folder @param {Selected[]} items @param {{id: number, name: string}} user */
function enqueue(folder, items, user) {
    /** @type {Batch} */
    const batch = {folder, user: user.id, userName: user.name, refs: new Set(), listings: new Map()};
    for (const {ref, file} of items) {
        for (let path = ref; path !== folder; path = parent(path))
            batch.refs.add(path);
        uploads.add({batch, user: user.id, ref, file, state: "waiting", checked: false, replace: 0, conflict: null, existing: ref, wanted: ref, choice: 1,
            broke: false, sent: 0, id: null, cancel: new AbortController(), text: "", line: null});
    }
    goOn();
}

/** Files that were chosen; those of a folder have its name in front. @param {string} ref @param {File[]} files */
export function takeFiles(ref, files) {
    enqueue(ref, files.map((file) => ({ref: (file.webkitRelativePath || file.name).split("/").reduce(below, ref), file})), me);
}

/** @param {string} ref @param {FileSystemEntry} entry @param {Selected[]} items @param {string[]} unread what cannot be had goes there */
async function walk(ref, entry, items, unread) {
    const here = below(ref, entry.name);
    if (entry.isFile) {
        const file = /** @type {FileSystemFileEntry} */ (entry);
        await new Promise((resolve, reject) => file.file(resolve, reject))
            .then((bytes) => items.push({ref: here, file: bytes}), () => unread.push(entry.name));
        return;
    }
    const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
    items.push({ref: here, file: null});
    for (;;) { /* it gives a hundred at a time */
        /** @type {FileSystemEntry[]} */
        const some = await new Promise((resolve, reject) => reader.readEntries(resolve, reject));
        if (some.length === 0)
            return;
        for (const one of some)
            await walk(here, one, items, unread);
    }
}

/** Files and folders that were dropped. @param {string} ref @param {DataTransfer} data */
export async function takeDrop(ref, data) {
    const entries = [...data.items].map((item) => item.webkitGetAsEntry()); /* gone after a wait */
    /** @type {string[]} */
    const unread = [];
    /** @type {Selected[]} */
    const items = [];
    const user = {...me};
    for (const entry of entries)
        if (entry)
            await walk(ref, entry, items, unread);
    enqueue(ref, items, user);
    if (unread.length > 0)
        throw new Error(`Skipped ${count(unread.length, "file")} that the browser cannot read, including “${unread[0]}”. The other files are being uploaded.`);
}

window.addEventListener("beforeunload", (event) => {
    if ([...uploads].some((upload) => upload.state !== "failed"))
        event.preventDefault();
});
