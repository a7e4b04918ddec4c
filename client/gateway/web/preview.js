// SPDX-License-Identifier: MPL-2.0
// Shows a file in one of the browser's own viewers. Text, including HTML, is only ever inserted as text.

import {query, refusal} from "./api.js";
import {actionButton, complain, make, messageOf, showDialog} from "./dom.js";
import {size} from "./words.js";

/** @typedef {import("./types.js").Entry} Entry */

const TEXT_MAX = 256 * 1024;
const TEXT_NAMES = /^\.?[^.]+$|\.(txt|text|md|rst|csv|tsv|log|json|xml|html?|css|m?js|ts|ya?ml|toml|ini|cfg|conf|sh|py|r|c|h|cpp|java|go|rs|sql|tex)$/i;

/** @param {Entry} entry */
export const hasPreview = ({type, name, media_type: media}) => type === "file" && (media !== undefined || TEXT_NAMES.test(name));

const unsupported = () => make("p", {}, "Your browser cannot show this file. Download it to open it in another program.");

/** Also reads the two encodings in which Windows programs save text. @param {Uint8Array} bytes @param {boolean} partial */
function decode(bytes, partial) {
    try {
        return new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? "utf-16le" : "utf-8", {fatal: true}).decode(bytes, {stream: partial});
    } catch {
        return new TextDecoder("windows-1252").decode(bytes);
    }
}

/** @param {Entry} entry @param {Uint8Array} bytes */
function textViewer(entry, bytes) {
    const partial = entry.size > TEXT_MAX, text = decode(bytes, partial);
    return text.includes("\0") ? unsupported() : make("div", {}, make("pre", {tabindex: "0"}, text),
        partial ? make("p", {class: "note"}, `Only the first ${size(TEXT_MAX)} of ${size(entry.size)} are shown.`) : null);
}

/** @param {Entry} entry @param {string} type */
function mediaViewer({name, ref, version}, type) {
    const src = `api/1/preview?path=${query(ref)}&v=${version}`;
    if (type === "application/pdf")
        return navigator.pdfViewerEnabled === false ? unsupported() : make("iframe", {src, title: name});
    const viewer = type.startsWith("image/") ? make("img", {src, alt: name})
        : make(type.startsWith("audio/") ? "audio" : "video", {src, controls: true, "aria-label": name});
    viewer.addEventListener("error", () => viewer.replaceWith(unsupported()));
    return viewer;
}

/** @param {Entry} entry */
const downloadLink = ({ref}) => `api/1/file?path=${query(ref)}`;

/** The viewers do not report why a request has failed, so the first byte is always read here. @param {Entry} entry */
async function openViewer(entry) {
    const type = entry.media_type;
    if (entry.size === 0)
        return make("p", {}, "This file is empty.");
    const response = await fetch(downloadLink(entry), {headers: {Range: `bytes=0-${type ? 0 : TEXT_MAX - 1}`}});
    if (!response.ok)
        throw refusal(response.status, await response.text());
    const bytes = new Uint8Array(await response.arrayBuffer());
    return type ? mediaViewer(entry, type) : textViewer(entry, bytes);
}

/** Gives DIALOG its own entry in the browser's history, so that Back closes it. @param {HTMLDialogElement} dialog */
function closeOnBack(dialog) {
    const close = () => dialog.close();
    history.pushState({...history.state, preview: true}, "");
    addEventListener("popstate", close);
    dialog.addEventListener("close", () => {
        removeEventListener("popstate", close);
        if (history.state?.preview)
            history.back();
    });
}

/** Previous and Next follow the order of TABLE. @param {Entry} first @param {import("./table.js").FileTable} table */
export function showPreview(first, table) {
    let current = first;
    const content = make("div"), download = make("a", {download: true, class: "button"}, "Download");
    /** @param {number} step */
    const neighbor = (step) => {
        const files = table.entries.filter(hasPreview), at = files.findIndex(({ref}) => ref === current.ref);
        return at < 0 ? undefined : files[at + step];
    };
    /** @param {Entry} [entry] @returns {Promise<void>} */
    const show = async (entry) => {
        if (!entry)
            return;
        current = entry;
        dialog.ariaLabel = entry.name;
        dialog.querySelector("h2")?.replaceChildren(entry.name);
        download.href = downloadLink(entry);
        content.replaceChildren(make("p", {class: "note"}, "Loading…"));
        const viewer = await openViewer(entry).catch((error) => make("p", {class: "problem", role: "alert"}, messageOf(error)));
        if (entry !== current)
            return;
        content.replaceChildren(viewer);
        /* A disabled button would lose the focus. */
        previous.ariaDisabled = String(!neighbor(-1));
        next.ariaDisabled = String(!neighbor(1));
    };
    const previous = actionButton("Previous", () => show(neighbor(-1))), next = actionButton("Next", () => show(neighbor(1)));
    const dialog = showDialog(first.name, content), close = dialog.querySelector("button");
    dialog.className = "preview";
    close?.before(previous, next, download);
    close?.focus();
    dialog.addEventListener("keydown", ({key, target, altKey}) => {
        if (!altKey && !(target instanceof HTMLMediaElement) && (key === "ArrowLeft" || key === "ArrowRight"))
            (key === "ArrowLeft" ? previous : next).click();
    });
    closeOnBack(dialog);
    show(first).catch(complain);
}
