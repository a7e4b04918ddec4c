// SPDX-License-Identifier: MPL-2.0
// The view of a directory: what is in it, and what can be done with that.

import {below, call, encode, lastName, names, parent, query} from "./api.js";
import {bucketNote, showBucketVersions} from "./buckets.js";
import {actionButton, ask, complain, make, rows, tell} from "./dom.js";
import {icon} from "./icons.js";
import {remove, removedRow, renew, showVersions} from "./past.js";
import {createLink, showSharing} from "./sharing.js";
import {takeDrop, takeFiles} from "./uploads.js";
import {count, moment, size} from "./words.js";

/** @typedef {import("./types.js").Entry} Entry */
/** @typedef {import("./types.js").Removed} Removed */
/** @typedef {"name" | "size" | "mtime"} Column */

const collator = new Intl.Collator(undefined, {numeric: true});
/** @type {{column: Column, down: boolean}} */
const order = {column: "name", down: false};

/** @param {Entry} a @param {Entry} b */
function compare(a, b) {
    if ((a.type === "directory") !== (b.type === "directory"))
        return a.type === "directory" ? -1 : 1;
    const by = order.column === "size" ? (a.below ?? a.size) - (b.below ?? b.size)
        : order.column === "mtime" ? a.mtime.localeCompare(b.mtime) : 0;
    return (by || collator.compare(a.name, b.name)) * (order.down ? -1 : 1);
}

/** The way here, each part a link. @param {string} ref @param {string} [base] @param {string} [title] of the root */
export function trail(ref, base = "#/files", title = "All files") {
    const parts = ref === "/" ? [] : ref.slice(1).split("/");
    const items = [make("a", {href: `${base}/`}, title)];
    parts.forEach((part, i) => {
        const to = `/${parts.slice(0, i + 1).join("/")}`;
        const last = i === parts.length - 1;
        items.push(make("a", {href: `${base}${to}`, "aria-current": last && "page"}, lastName(part)));
    });
    return make("nav", {class: "trail", "aria-label": "Breadcrumb"},
        ...items.flatMap((item, i) => (i ? [make("span", {"aria-hidden": "true"}, "/"), item] : [item])));
}

/** @param {string} from @param {string} to */
async function move(from, to) {
    await call("POST", `rename?path=${query(from)}&to=${query(to)}`);
    renew(from);
    renew(to);
}

/** @param {Entry} entry */
async function rename(entry) {
    const here = parent(entry.ref), shown = here.split("/").map(lastName).join("/");
    const values = await ask(`Rename “${entry.name}”`, "", "Rename", {
        fields: {"Name": entry.name, "Folder": shown},
        check: ([name = "", folder = ""]) => name !== "" && !name.includes("/") && folder.startsWith("/"),
    });
    if (!values)
        return;
    /* What was not touched stays as it is, byte for byte. */
    const [name = "", folder = ""] = values, last = entry.ref.slice(entry.ref.lastIndexOf("/"));
    const into = folder === shown ? here : folder.split("/").map(encode).join("/").replace(/(.)\/+$/, "$1");
    const to = name === entry.name ? `${into === "/" ? "" : into}${last}` : below(into, name);
    await move(entry.ref, to);
    tell(into === here ? `Renamed “${entry.name}” to “${name}”.`
        : `Moved “${entry.name}” to ${folder}${name === entry.name ? "" : ` as “${name}”`}.`, () => move(to, entry.ref));
}

/** What can be done with ENTRY. @param {Entry} entry @param {boolean} versioned */
function menu(entry, versioned) {
    const folder = entry.type === "directory";
    /** @param {(entry: Entry) => Promise<void>} what */
    const act = (what) => () => {
        details.open = false;
        what(entry).catch(complain);
    };
    const details = make("details", {class: "menu"},
        make("summary", {"aria-label": `Actions for ${entry.name}`}, icon("more")),
        make("div", {},
            make("a", {href: `api/1/${folder ? "archive" : "file"}?path=${query(entry.ref)}`, download: true},
                folder ? "Download as .tar" : "Download"),
            entry.type === "file" ? make("button", {type: "button", onclick: act(showVersions)}, "Version history") : null,
            versioned && (folder || entry.type === "file") ? make("button", {type: "button", onclick: act(showBucketVersions)}, "Bucket versions") : null,
            make("button", {type: "button", onclick: act(rename)}, "Rename or move"),
            entry.type === "file" ? make("button", {type: "button", onclick: act(createLink)}, "Share a link") : null,
            folder ? make("button", {type: "button", onclick: act(showSharing)}, "Sharing and quota") : null,
            make("button", {type: "button", class: "danger", onclick: act(remove)}, "Delete")));
    details.addEventListener("keydown", (event) => {
        if (event.key === "Escape") {
            details.open = false;
            details.querySelector("summary")?.focus();
        }
    });
    details.addEventListener("focusout", (event) => {
        if (event.relatedTarget instanceof Node && !details.contains(event.relatedTarget))
            details.open = false;
    });
    return details;
}

/** @param {Entry} entry @param {boolean} versioned */
function row(entry, versioned) {
    const folder = entry.type === "directory";
    const link = folder ? make("a", {href: `#/files${entry.ref}`}, entry.name)
        : entry.type === "file" ? make("a", {href: `api/1/file?path=${query(entry.ref)}`, download: true}, entry.name)
            : make("span", {}, entry.target ? `${entry.name} → ${entry.target}` : entry.name);
    const when = new Date(entry.mtime);
    const bytes = folder ? entry.below : entry.size;
    const large = bytes === undefined ? "" : size(bytes);
    /* What is on the line of the name where there is no room for columns. */
    const facts = [large, moment(when)].filter(Boolean).join(" · ");
    const mark = entry.encrypted ? make("span", {class: "encrypted"}, icon("key"), "Encrypted") : null;
    return make("tr", {class: entry.type},
        make("td", {class: "name"}, make("div", {}, icon(entry.type), make("span", {}, link, make("small", {}, facts)), mark)),
        make("td", {class: "size"}, large),
        make("td", {class: "time"}, make("time", {datetime: entry.mtime, title: when.toLocaleString()}, moment(when))),
        make("td", {class: "do"}, menu(entry, versioned)));
}

/**
 * While somebody looks at a menu files may be stored here.
 * @param {HTMLElement} table @param {string | null} label of the menu @param {boolean} focused
 */
function openAgain(table, label, focused) {
    const summary = [...table.querySelectorAll("summary")].find((e) => e.ariaLabel === label);
    summary?.parentElement?.setAttribute("open", "");
    if (focused)
        summary?.focus();
}

/** @param {Entry[]} entries @param {() => void} draw */
function head(entries, draw) {
    /** @param {Column} column @param {string} title */
    const cell = (column, title) => {
        const sorted = order.column === column;
        return make("th", {class: column === "mtime" ? "time" : column, scope: "col", "aria-sort": sorted ? (order.down ? "descending" : "ascending") : "none"},
            make("button", {type: "button", class: "quiet", onclick: () => {
                order.down = sorted && !order.down;
                order.column = column;
                draw();
            }}, title, make("span", {"aria-hidden": "true"}, sorted ? (order.down ? " ↓" : " ↑") : "")));
    };
    return make("thead", {}, make("tr", {}, cell("name", "Name"), cell("size", "Size"), cell("mtime", "Modified"),
        make("th", {class: "do"}, make("span", {class: "unseen"}, "Actions"))));
}

/** A button that opens the browser's choice of files. @param {string} title @param {boolean} folder @param {string} ref */
function chooser(title, folder, ref) {
    const input = make("input", {type: "file", multiple: true, webkitdirectory: folder, hidden: true});
    input.addEventListener("change", () => {
        takeFiles(ref, [...input.files ?? []]);
        input.value = "";
    });
    return [make("button", {type: "button", onclick: () => input.click()}, title), input];
}

/** Explains the encryption of a folder. @param {string} kind */
function encryptionNote(kind) {
    return make("p", {class: "note encrypted"}, icon("key"), kind === "end-to-end"
        ? "This folder is end-to-end encrypted. To read or write its files, use dfs-client or a mount on a machine that has the key."
        : "The files in this folder are stored encrypted.");
}

/** @param {string} ref */
async function makeFolder(ref) {
    const values = await ask("New folder", "", "Create", {fields: {"Name": ""}, check: ([name = ""]) => name !== "" && !name.includes("/")});
    if (values)
        await call("POST", `directory?path=${query(below(ref, values[0] ?? ""))}`);
    return values !== null;
}

/**
 * @param {HTMLElement} main @param {string} ref the directory
 * @returns {Promise<import("./main.js").View>}
 */
export async function showFiles(main, ref) {
    /** @type {{entries: Entry[], more: boolean, encryption?: string, bucket?: import("./buckets.js").Bucket}} */
    let listing = await names("list", ref);
    const vault = listing.encryption === "end-to-end", {bucket} = listing;
    const versioned = bucket !== undefined && bucket.versioning !== "off";
    const search = make("input", {type: "search", placeholder: "Search this folder", "aria-label": "Search this folder"});
    const table = make("table", {class: "files"});
    const note = make("p", {class: "note"});
    const deleted = make("button", {type: "button", "aria-pressed": "false", onclick: () => {
        deleted.setAttribute("aria-pressed", String(!wantsDeleted()));
        reload();
    }}, "Show deleted");
    const wantsDeleted = () => deleted.getAttribute("aria-pressed") === "true";
    /** @type {{entries: Removed[], more: boolean}} */
    let removed = {entries: [], more: false};

    const draw = () => {
        const wanted = search.value.toLocaleLowerCase();
        const found = (/** @type {Entry} */ e) => e.name.toLocaleLowerCase().includes(wanted);
        const shown = listing.entries.filter(found).sort(compare), gone = removed.entries.filter(found);
        const open = table.querySelector("details[open] > summary"), focused = open?.parentElement?.contains(document.activeElement);
        table.replaceChildren(head(shown, draw), rows([...shown.map((e) => () => row(e, versioned)), ...gone.map((e) => () => removedRow(e))]));
        if (open)
            openAgain(table, open.ariaLabel, focused === true);
        table.hidden = shown.length + gone.length === 0;
        const all = listing.entries.length + removed.entries.length;
        note.textContent = listing.more || removed.more ? `Only the first ${count(all, "item")} of this folder are shown.`
            : wantsDeleted() && removed.entries.length === 0 ? "This folder has no deleted items that can be restored."
                : all === 0 ? `This folder is empty.${vault ? "" : " Drop files here to upload them."}`
                    : table.hidden ? "No items match your search." : "";
    };
    let looks = 0;
    const look = async () => {
        const mine = ++looks;
        const found = await Promise.all([names("list", ref),
            wantsDeleted() ? names("removed", ref) : {entries: [], more: false}]);
        if (mine !== looks) /* a later answer may have come before */
            return;
        [listing, removed] = found;
        draw();
    };
    const reload = () => {
        look().catch(complain);
    };
    search.addEventListener("input", draw);

    main.replaceChildren(trail(ref), ...listing.encryption ? [encryptionNote(listing.encryption)] : [], ...bucket ? [bucketNote(bucket)] : [], make("div", {class: "tools"},
        ...vault ? [] : [...chooser("Upload files", false, ref), ...chooser("Upload folder", true, ref)],
        make("button", {type: "button", onclick: () => {
            makeFolder(ref).then((made) => made && reload()).catch(complain);
        }}, "New folder"), deleted,
        versioned ? actionButton("All versions", () => showBucketVersions({name: lastName(ref) || "/", ref})) : null, search), table, note);
    draw();

    const over = (/** @type {DragEvent} */ event) => {
        if (event.dataTransfer?.types.includes("Files")) {
            event.preventDefault();
            main.classList.toggle("drop", event.type === "dragover");
        }
    };
    const drop = (/** @type {DragEvent} */ event) => {
        over(event);
        if (event.dataTransfer)
            takeDrop(ref, event.dataTransfer).catch(complain);
    };
    const stored = (/** @type {Event} */ event) => {
        if (event instanceof CustomEvent && (event.detail === ref || String(event.detail).startsWith(ref === "/" ? "/" : `${ref}/`)))
            reload();
    };
    document.addEventListener("dragover", over);
    document.addEventListener("dragleave", over);
    document.addEventListener("drop", drop);
    document.addEventListener("stored", stored);
    return {leave() {
        document.removeEventListener("dragover", over);
        document.removeEventListener("dragleave", over);
        document.removeEventListener("drop", drop);
        document.removeEventListener("stored", stored);
        main.classList.remove("drop");
    }};
}
