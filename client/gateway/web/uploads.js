// SPDX-License-Identifier: MPL-2.0
// Files on their way to the cluster: a few at a time, each with its progress.

import {alreadyExists, below, call, hasCode, isTemporary, lastName, numbered, parent, query} from "./api.js";
import {make, need} from "./dom.js";
import {isConflict, release, send} from "./send.js";
import {count, moment, size} from "./words.js";

const AT_ONCE = 3;
const SHOWN = 50; /* lines; the others are counted */
const AGAIN_MS = 3000; /* after a connection that broke */
const EXISTS = "An item with this name already exists.";

/**
 * An upload without a `file` creates a directory. One that is `paused` continues by itself.
 * `conflict` is the version of the existing file that `text` describes, or 0 if that item cannot be replaced.
 * After Keep both, `choice` is the number that `ref` adds to the name `wanted`. It rises until the name is free.
 * @typedef {import("./send.js").Transfer & {file: File | null, state: "waiting" | "sending" | "paused" | "failed",
 *   sent: number, text: string, line: HTMLElement | null, conflict: number | null, wanted: string, choice: number}} Upload
 */
/** @type {Set<Upload>} */
const uploads = new Set();
const box = need("uploads");
const title = make("strong", {});
const list = make("ul", {});
let done = 0;

/** @param {Upload} upload */
function drop(upload) {
    upload.cancel.abort();
    release(upload);
    uploads.delete(upload);
    upload.line?.remove();
}

/** @param {Upload} upload @param {Partial<Upload>} [decision] */
function tryAgain(upload, decision) {
    Object.assign(upload, {state: "waiting", conflict: null, text: ""}, decision);
    goOn();
}

/** @param {Upload} upload */
function nextName({wanted, choice}) {
    return {ref: numbered(wanted, choice + 1, true), choice: choice + 1, replace: 0};
}

/** Returns the buttons of a failed upload. @param {Upload} upload */
function choices(upload) {
    const button = (/** @type {string} */ label, /** @type {Partial<Upload>} */ decision) => make("button", {type: "button", onclick: () => tryAgain(upload, decision)}, label);
    return upload.conflict === null ? button("Retry", {})
        : make("div", {class: "choices"}, button("Keep both", nextName(upload)), upload.conflict ? button("Replace", {replace: upload.conflict}) : null);
}

/** Describes the item that is in the way. @param {Upload} upload @returns {Promise<Partial<Upload>>} */
async function describeConflict({ref, replace}) {
    try {
        const {type, version, size: bytes, mtime, written} = await call("GET", `current?path=${query(ref)}`);
        const facts = `It has ${size(bytes)}, and was saved${written?.user ? ` by ${written.user}` : ""} at ${moment(new Date(written?.time ?? mtime))}.`;
        return type === "directory" ? {conflict: 0, text: EXISTS}
            : {conflict: version, text: `${replace ? "The file was not replaced, because it has changed in the meantime." : EXISTS} ${facts}`};
    } catch (error) {
        if (hasCode(error, "DFS_ENOENT"))
            return {replace: 0, text: "The existing file was moved or deleted in the meantime."};
        if (hasCode(error, "DFS_EPERM"))
            return {conflict: 0, text: EXISTS};
        throw error;
    }
}

/** Returns false if the user must decide about an existing item. @param {Upload} upload @param {File} file */
async function store(upload, file) {
    for (;;)
        try {
            await send(upload, file, (bytes) => {
                upload.sent = bytes;
                upload.line?.querySelector("progress")?.setAttribute("value", String(bytes));
            });
            return true;
        } catch (error) {
            if (!isConflict(error) && !hasCode(error, "DFS_EISDIR"))
                throw error;
            if (upload.choice === 1) {
                Object.assign(upload, await describeConflict(upload));
                return false;
            }
            Object.assign(upload, nextName(upload));
        }
}

/** @param {Upload} upload */
function drawLine(upload) {
    if (!upload.line) {
        if (list.childElementCount >= SHOWN)
            return;
        upload.line = make("li", {});
        list.append(upload.line);
    }
    const name = lastName(upload.ref);
    const total = upload.file?.size ?? 0;
    const bar = make("progress", {max: String(Math.max(total, 1)), "aria-label": `Progress of ${name}`});
    bar.value = upload.sent;
    upload.line.className = upload.state;
    upload.line.replaceChildren(make("span", {class: "name"}, name),
        upload.text ? make("span", {class: "why", role: "alert"}, upload.text) : bar,
        make("span", {class: "size"}, size(total)),
        ...(upload.state === "failed" ? [choices(upload)] : []),
        make("button", {type: "button", class: "quiet", "aria-label": `${upload.state === "failed" ? "Dismiss" : "Cancel"} ${name}`, onclick: () => {
            drop(upload);
            goOn();
        }}, "×"));
}

/** @param {Upload} upload */
async function run(upload) {
    upload.state = "sending";
    drawLine(upload);
    try {
        const {file} = upload;
        if (!file)
            await call("POST", `directory?path=${query(upload.ref)}`).catch((error) => {
                if (!alreadyExists(error))
                    throw error;
            });
        if (file && !await store(upload, file)) {
            upload.state = "failed";
            drawLine(upload);
        } else if (uploads.has(upload)) {
            done++;
            drop(upload);
            document.dispatchEvent(new CustomEvent("stored", {detail: parent(upload.ref)}));
        }
    } catch (error) {
        upload.state = isTemporary(error) ? "paused" : "failed";
        const text = error instanceof Error ? error.message : String(error);
        upload.text = isTemporary(error) ? `${text} The upload will continue automatically.` : text;
        drawLine(upload);
        if (isTemporary(error)) {
            upload.broke = true;
            setTimeout(() => {
                if (uploads.has(upload))
                    tryAgain(upload);
            }, AGAIN_MS);
        }
    }
    goOn();
}

export function cancelUploads() {
    [...uploads].forEach(drop);
    done = 0;
    box.hidden = true;
}

/** Starts what there is room for, and shows how far all is. */
function goOn() {
    const all = [...uploads];
    let sending = all.filter((u) => u.state === "sending" || u.state === "paused").length;
    for (const upload of all)
        if (upload.state === "waiting" && sending < AT_ONCE) {
            sending++;
            run(upload);
        } else if (!upload.line)
            drawLine(upload);
    const failed = all.filter((u) => u.state === "failed").length;
    const left = uploads.size - failed;
    title.textContent = left > 0 ? `Uploading ${count(left, "item")}` : failed > 0 ? `${count(failed, "upload")} failed` : `${count(done, "item")} uploaded`;
    box.hidden = uploads.size === 0 && done === 0;
    if (!box.firstChild)
        box.append(make("div", {class: "line"}, title, make("button", {type: "button", class: "quiet", "aria-label": "Cancel all and close", onclick: cancelUploads}, "×")), list);
}

/** @param {string} ref @param {File | null} file */
function add(ref, file) {
    uploads.add({ref, file, state: "waiting", replace: 0, conflict: null, wanted: ref, choice: 1, broke: false, sent: 0, id: null, cancel: new AbortController(), text: "", line: null});
}

/** Files that were chosen; those of a folder have its name in front. @param {string} ref @param {File[]} files */
export function takeFiles(ref, files) {
    for (const file of files)
        add((file.webkitRelativePath || file.name).split("/").reduce(below, ref), file);
    goOn();
}

/** @param {string} ref @param {FileSystemEntry} entry @param {string[]} unread what cannot be had goes there */
async function walk(ref, entry, unread) {
    const here = below(ref, entry.name);
    if (entry.isFile) {
        const file = /** @type {FileSystemFileEntry} */ (entry);
        await new Promise((resolve, reject) => file.file(resolve, reject))
            .then((bytes) => add(here, bytes), () => unread.push(entry.name));
        return;
    }
    const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
    add(here, null);
    for (;;) { /* it gives a hundred at a time */
        /** @type {FileSystemEntry[]} */
        const some = await new Promise((resolve, reject) => reader.readEntries(resolve, reject));
        if (some.length === 0)
            return;
        for (const one of some)
            await walk(here, one, unread);
    }
}

/** Files and folders that were dropped. @param {string} ref @param {DataTransfer} data */
export async function takeDrop(ref, data) {
    const entries = [...data.items].map((item) => item.webkitGetAsEntry()); /* gone after a wait */
    /** @type {string[]} */
    const unread = [];
    for (const entry of entries)
        if (entry)
            await walk(ref, entry, unread);
    goOn();
    if (unread.length > 0)
        throw new Error(`Skipped ${count(unread.length, "file")} that the browser cannot read, including “${unread[0]}”. The other files are being uploaded.`);
}

window.addEventListener("beforeunload", (event) => {
    if ([...uploads].some((upload) => upload.state !== "failed"))
        event.preventDefault();
});
