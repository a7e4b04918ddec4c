// SPDX-License-Identifier: MPL-2.0
// Shows a file in one of the browser's own viewers. Text, including HTML, is only ever inserted as text.

import {query, refusal} from "./api.js";
import {make, showDialog} from "./dom.js";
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
function mediaViewer({name, ref}, type) {
    const src = `api/1/preview?path=${query(ref)}`;
    if (type === "application/pdf")
        return navigator.pdfViewerEnabled === false ? unsupported() : make("iframe", {src, title: name});
    const viewer = type.startsWith("image/") ? make("img", {src, alt: name})
        : make(type.startsWith("audio/") ? "audio" : "video", {src, controls: true, "aria-label": name});
    viewer.addEventListener("error", () => viewer.replaceWith(unsupported()));
    return viewer;
}

/** The viewers do not report why a request has failed, so the first byte is always read here. @param {Entry} entry */
export async function showPreview(entry) {
    const href = `api/1/file?path=${query(entry.ref)}`, type = entry.media_type;
    const response = entry.size > 0 ? await fetch(href, {headers: {Range: `bytes=0-${type ? 0 : TEXT_MAX - 1}`}}) : null;
    if (response && !response.ok)
        throw refusal(response.status, await response.text());
    const bytes = response && new Uint8Array(await response.arrayBuffer());
    const dialog = showDialog(entry.name, !bytes ? make("p", {}, "This file is empty.") : type ? mediaViewer(entry, type) : textViewer(entry, bytes));
    dialog.className = "preview";
    dialog.querySelector(".actions")?.prepend(make("a", {href, download: true, class: "button"}, "Download"));
    dialog.querySelector("button")?.focus();
}
