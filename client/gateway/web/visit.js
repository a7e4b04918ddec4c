// SPDX-License-Identifier: MPL-2.0
// The page that a person without an account sees behind a link. The fragment of its address holds
// the key, the token and the current subfolder.

import {encode, lastName} from "./api.js";
import {complain, form, make, messageOf, need} from "./dom.js";
import {enterPlace, leavePlace, parameter} from "./place.js";
import {FileTable, entryRow} from "./table.js";
import {count, size} from "./words.js";

/** @typedef {{kind: string, name: string, expires: string, size: number, bytes_left: number, files_left: number}} About */

const main = need("view");
const credentials = () => `key=${encode(parameter("key"))}&token=${encode(parameter("token"))}`;
/** @param {string} route @param {string} [parameters] */
const address = (route, parameters = "") => `api/1/${route}?${credentials()}${parameters}`;

let turn = 0;

class Locked extends Error {}

/** @param {number} status @param {string} text */
function failure(status, text) {
    if (status === 0 || text.startsWith("<")) /* a page comes from a proxy */
        return new Error(status === 413 ? "This file is too large for the server." : "The connection was lost. Try again.");
    const message = text.startsWith("{") ? JSON.parse(text).text.replace(/^./, (/** @type {string} */ c) => c.toUpperCase()) : text.trim();
    return new (status === 401 ? Locked : Error)(message);
}

/** @param {string} url @param {string} [body] @returns {Promise<any>} */
async function request(url, body) {
    const response = await fetch(url, {method: body ? "POST" : "GET", headers: {"X-Dfs": "1"}, body}).catch(() => null);
    const text = await response?.text() ?? "";
    if (!response?.ok)
        throw failure(response?.status ?? 0, text);
    return text ? JSON.parse(text) : null;
}

/** @param {About} about */
const expiry = (about) => make("p", {class: "note"}, `This link expires on ${new Date(about.expires).toLocaleString([], {dateStyle: "medium", timeStyle: "short"})}.`);
/** @param {string} title @param {...(Node | string)} content */
const card = (title, ...content) => make("div", {class: "login"}, make("h1", {}, title), ...content);

function passwordForm() {
    const input = make("input", {type: "password", autocomplete: "off", required: true});
    return [card("This link needs a password", form("Open", async () => {
        await request(address("login/link"), JSON.stringify({password: input.value.normalize("NFC")}));
        await show();
    }, make("label", {}, "Password", input)))];
}

/** @param {About} about */
const fileView = (about) => [card(about.name, make("p", {}, size(about.size)),
    make("p", {}, make("a", {class: "button", href: address("shared/file", "&path=/")}, "Download")), expiry(about))];

// --- a folder ---

/** The list on the page, and its loading. @type {{table: FileTable, loaded: Promise<void>} | null} */
let list = null;

/** REF is a percent-encoded path, or "" for the top. @param {string} ref */
const folderAddress = (ref) => `#${credentials()}&in=${encodeURIComponent(ref)}`;

/** @param {About} about */
async function folderView(about) {
    const parts = parameter("in").split("/").filter(Boolean).map((part) => part.replace(/[&#+]/g, encodeURIComponent));
    /** @param {number} depth */
    const refAt = (depth) => parts.slice(0, depth).map((part) => `/${part}`).join("");
    const ref = refAt(parts.length), path = `&path=${ref || "/"}`, shown = location.hash;
    /** @type {import("./listing.js").Source} */
    const source = {entries: [], more: true, async load() {
        const page = await request(address("shared/list", `${path}&after=${source.entries.at(-1)?.ref ?? ""}`));
        source.entries.push(...page.entries);
        source.more = page.more;
    }};
    const problem = await source.load().then(() => null, (error) => make("p", {class: "problem", role: "alert"}, messageOf(error)));
    const status = make("p", {class: "note", role: "status"}), empty = source.entries.length === 0;
    if (!problem && shown === location.hash) {
        /** @type {FileTable} */
        const table = new FileTable((entry) => entryRow(entry, make("a", {href: entry.type === "directory" ? folderAddress(`${ref}/${entry.ref}`) : address("shared/file", `&path=${ref}/${entry.ref}`)}, entry.name)),
            {changed: () => status.textContent = empty ? "This folder is empty." : table.total("item")});
        list = {table, loaded: table.show(source).catch(complain)};
    }
    const names = [about.name, ...parts.map(lastName)];
    return [make("h1", {}, names.at(-1)),
        parts.length === 0 ? "" : make("nav", {class: "trail", "aria-label": "Folders above"},
            ...names.slice(0, -1).flatMap((name, depth) => [make("a", {href: folderAddress(refAt(depth))}, name), make("span", {"aria-hidden": "true"}, "/")])),
        expiry(about), problem ?? (empty ? "" : make("div", {class: "tools"}, make("a", {class: "button", href: address("shared/archive", path)}, "Download all as ZIP"))), status, list?.table.element ?? ""];
}

// --- uploads ---

/** @param {File} file @param {(bytes: number) => void} progress @returns {Promise<void>} */
function send(file, progress) {
    return new Promise((resolve, reject) => {
        const xhr = new XMLHttpRequest();
        xhr.upload.addEventListener("progress", (event) => progress(event.loaded));
        xhr.addEventListener("loadend", () => xhr.status === 204 ? resolve() : reject(failure(xhr.status, xhr.responseText)));
        xhr.open("PUT", address("shared/file", `&name=${encode(file.name)}`));
        xhr.send(file);
    });
}

/** Fails with the reason why FILE cannot be sent. A browser hides a refusal that arrives in the middle of an upload.
 * @param {File} file @param {About} about */
async function checkFile(file, about) {
    await file.slice(0, 1).arrayBuffer().catch(() => {
        throw new Error("This item cannot be read. To send a folder, pack it into a ZIP file first.");
    });
    if (about.files_left === 0)
        throw new Error("This link has received its maximum number of files.");
    if (file.size > about.bytes_left)
        throw new Error(`This file has ${size(file.size)}, but the link accepts only ${size(about.bytes_left)} more.`);
}

/** @param {About} about */
function uploadView(about) {
    /** @type {HTMLInputElement} */
    const input = make("input", {type: "file", multiple: true, hidden: true, onchange: () => add(input.files)});
    const target = make("div", {class: "target"}, make("p", {}, "Drop files here, or"), make("button", {class: "main", onclick: () => input.click()}, "Choose files"), input);
    const left = make("p", {class: "note"}), status = make("p", {role: "status"}), bar = make("progress", {class: "total", "aria-label": "Progress", hidden: true});
    const failures = make("ul", {class: "sent", "aria-label": "Failed files"}), list = make("ul", {class: "sent", "aria-label": "Files"});
    const retry = make("button", {hidden: true, onclick: () => {
        failures.replaceChildren();
        add(failed.splice(0));
    }}, "Try the failed files again");
    /** @type {File[]} */
    const failed = [];
    let queue = Promise.resolve(), waiting = 0, sent = 0, total = 0, done = 0;

    const report = () => {
        left.textContent = about.files_left === 0 || about.bytes_left === 0 ? "This link has reached its limit." : `This link accepts ${size(about.bytes_left)} more, in up to ${count(about.files_left, "file")}.`;
        status.textContent = [sent && `${count(sent, "file")} sent.`, failed.length && `${count(failed.length, "file")} failed.`, waiting && `${count(waiting, "file")} to go.`].filter(Boolean).join(" ");
        bar.hidden = waiting === 0;
        retry.hidden = waiting > 0 || failed.length === 0;
    };
    /** @param {File} file @param {HTMLElement} row @param {HTMLElement} state */
    const upload = async (file, row, state) => {
        try {
            about = await request(address("shared/about"));
            await checkFile(file, about);
            await send(file, (bytes) => {
                state.textContent = `${Math.floor(100 * bytes / (file.size || 1))}%`;
                bar.value = (done + bytes) / (total || 1);
            });
            state.textContent = "Sent";
            about = {...about, bytes_left: about.bytes_left - file.size, files_left: about.files_left - 1};
            sent++;
        } catch (error) {
            state.textContent = messageOf(error);
            state.className = "problem";
            failures.append(row);
            failed.push(file);
        }
        done += file.size;
        if (--waiting === 0)
            total = done = bar.value = 0;
        report();
    };
    /** @param {Iterable<File> | null | undefined} files */
    function add(files) {
        for (const file of files ?? []) {
            const state = make("span", {}, "Waiting"), row = make("li", {}, make("bdi", {}, file.name), state);
            list.append(row);
            waiting++;
            total += file.size;
            queue = queue.then(() => upload(file, row, state));
        }
        input.value = "";
        report();
    }
    window.ondragover = window.ondragleave = window.ondrop = (/** @type {DragEvent} */ event) => {
        event.preventDefault();
        target.classList.toggle("over", event.type === "dragover");
        if (event.type === "drop")
            add(event.dataTransfer?.files);
    };
    window.onbeforeunload = (event) => waiting > 0 ? event.preventDefault() : undefined;
    report();
    return [make("h1", {}, `Send files to “${about.name}”`), make("p", {}, "Other people with this link cannot see your files."), left, expiry(about), target, status, bar, retry, failures, list];
}

async function show() {
    const mine = ++turn;
    let view;
    leavePlace();
    list?.table.close();
    list = /** @type {typeof list} */ (null);
    window.ondragover = window.ondragleave = window.ondrop = null;
    try {
        /** @type {About} */
        const about = await request(address("shared/about"));
        document.title = about.name;
        view = about.kind === "folder" ? await folderView(about) : about.kind === "upload" ? uploadView(about) : fileView(about);
    } catch (error) {
        view = error instanceof Locked ? passwordForm() : [card("This link cannot be opened", make("p", {role: "alert"}, messageOf(error)))];
    }
    if (mine !== turn)
        return;
    main.replaceChildren(...view);
    (main.querySelector("form")?.querySelector("input") ?? main).focus({preventScroll: true});
    await enterPlace(list?.loaded);
}

window.addEventListener("hashchange", show);
void show();
