// SPDX-License-Identifier: MPL-2.0
// Files on their way to the cluster: a few at a time, each with its progress.

import {Unreachable, alreadyExists, below, call, lastName, parent, query} from "./api.js";
import {make, need} from "./dom.js";
import {release, send} from "./send.js";
import {count, size} from "./words.js";

const AT_ONCE = 3;
const SHOWN = 50; /* lines; the others are counted */
const AGAIN_MS = 3000; /* after a connection that broke */
const EXISTS = "An item with this name already exists.";

/**
 * An upload without a `file` creates a directory. One that is `paused` continues by itself.
 * @typedef {import("./send.js").Transfer & {file: File | null, state: "waiting" | "sending" | "paused" | "failed",
 *   sent: number, text: string, line: HTMLElement | null}} Upload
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

/** @param {Upload} upload @param {boolean} replace what is there */
function tryAgain(upload, replace) {
    Object.assign(upload, {state: "waiting", replace, text: ""});
    goOn();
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
    const again = (/** @type {boolean} */ replace) => () => tryAgain(upload, replace);
    upload.line.className = upload.state;
    upload.line.replaceChildren(make("span", {class: "name"}, name),
        upload.text ? make("span", {class: "why", role: "alert"}, upload.text) : bar,
        make("span", {class: "size"}, size(total)),
        ...(upload.state !== "failed" ? []
            : upload.text === EXISTS ? [make("button", {type: "button", onclick: again(true)}, "Replace")]
                : [make("button", {type: "button", onclick: again(upload.replace)}, "Retry")]),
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
        if (file)
            await send(upload, file, (bytes) => {
                upload.sent = bytes;
                upload.line?.querySelector("progress")?.setAttribute("value", String(bytes));
            });
        else
            await call("POST", `directory?path=${query(upload.ref)}`).catch((error) => {
                if (!alreadyExists(error))
                    throw error;
            });
        if (uploads.has(upload)) {
            done++;
            drop(upload);
            document.dispatchEvent(new CustomEvent("stored", {detail: parent(upload.ref)}));
        }
    } catch (error) {
        upload.state = error instanceof Unreachable ? "paused" : "failed";
        const text = error instanceof Error ? error.message : String(error);
        upload.text = alreadyExists(error) ? EXISTS : error instanceof Unreachable ? `${text} The upload will continue automatically.` : text;
        drawLine(upload);
        if (error instanceof Unreachable) {
            upload.broke = true;
            setTimeout(() => {
                if (uploads.has(upload))
                    tryAgain(upload, upload.replace);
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
    uploads.add({ref, file, state: "waiting", replace: false, broke: false, sent: 0, id: null, cancel: new AbortController(), text: "", line: null});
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
