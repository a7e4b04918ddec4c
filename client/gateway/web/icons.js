// SPDX-License-Identifier: MPL-2.0
// Small pictures, drawn here: no font has to have them.

const space = "http://www.w3.org/2000/svg";

/** What is drawn on 20 × 20. @type {Record<string, string>} */
const shapes = {
    directory: "M2 5.5A1.5 1.5 0 0 1 3.5 4h3.6a1.5 1.5 0 0 1 1.1.5L9.5 6h7A1.5 1.5 0 0 1 18 7.5v7a1.5 1.5 0 0 1-1.5 1.5h-13A1.5 1.5 0 0 1 2 14.5z",
    file: "M5.5 2.5h6l4 4v10a1 1 0 0 1-1 1h-9a1 1 0 0 1-1-1v-13a1 1 0 0 1 1-1zM11.5 2.5v4h4",
    symlink: "M8.5 11.5l6-6M10 5h5v5M13 12.5v3a1 1 0 0 1-1 1H4.500a1 1 0 0 1-1-1V8a1 1 0 0 1 1-1h3",
    image: "M3.5 4h13a1 1 0 0 1 1 1v10a1 1 0 0 1-1 1h-13a1 1 0 0 1-1-1V5a1 1 0 0 1 1-1zM3 14l4.500-5 4 4.500 2-2L17 15M13.500 7.500h.01",
    audio: "M7.500 15V4.500l9-1.500v10.500M7.500 15a2 2 0 1 1-4 0 2 2 0 0 1 4 0zM16.500 13.500a2 2 0 1 1-4 0 2 2 0 0 1 4 0z",
    video: "M3.5 4h13a1 1 0 0 1 1 1v10a1 1 0 0 1-1 1h-13a1 1 0 0 1-1-1V5a1 1 0 0 1 1-1zM8.500 7.500l4 2.500-4 2.500z",
    document: "M5.5 2.5h6l4 4v10a1 1 0 0 1-1 1h-9a1 1 0 0 1-1-1v-13a1 1 0 0 1 1-1zM7.500 7.500h2M7.500 10.500h5M7.500 13.500h5",
    sheet: "M3.500 3.500h13v13h-13zM3.500 8h13M3.500 12.200h13M8 3.500v13",
    archive: "M2.500 4h15v3.500h-15zM4 7.500v9h12v-9M8 10.500h4",
    link: "M8.500 11.500a3 3 0 0 0 4.300 0l3-3a3 3 0 0 0-4.300-4.300l-1 1M11.500 8.500a3 3 0 0 0-4.300 0l-3 3a3 3 0 0 0 4.300 4.300l1-1",
    people: "M10.500 6.500a2.750 2.750 0 1 1-5.500 0 2.750 2.750 0 0 1 5.500 0zM2.500 16.500a5.250 4.500 0 0 1 10.500 0M13 4a2.750 2.750 0 0 1 0 5M15 12.500a4.500 4.500 0 0 1 2.500 4",
    lock: "M4.500 9h11v7.500h-11zM7 9V6.500a3 3 0 0 1 6 0V9",
    more: "M4.500 10h.01M10 10h.01M15.500 10h.01",
    key: "M12.500 3a4.500 4.500 0 1 1-3.200 7.700L4 16H2.500v-2.500l6-6A4.500 4.500 0 0 1 12.500 3zM13.500 6.500h.01",
};

const TYPES = Object.entries({image: /\.(avif|bmp|gif|heic|jpe?g|png|svg|tiff?|webp)$/i, audio: /\.(aac|flac|m4a|mp3|og[ag]|opus|wav)$/i,
    video: /\.(avi|m4v|mkv|mov|mp4|ogv|webm)$/i, document: /\.(docx?|md|od[pt]|pdf|pptx?|rtf|txt)$/i, sheet: /\.([ct]sv|ods|parquet|xlsx?)$/i,
    archive: /\.(7z|bz2|iso|rar|t?gz|tar|xz|zip|zst)$/i});

/** @param {{name: string, type: string}} entry */
export const entryIcon = ({name, type}) => icon(type === "file" && TYPES.find(([, pattern]) => pattern.test(name))?.[0] || type);

/** @param {string} name */
export function icon(name) {
    const svg = document.createElementNS(space, "svg"), path = document.createElementNS(space, "path");
    svg.setAttribute("viewBox", "0 0 20 20");
    svg.setAttribute("class", `icon ${name}`);
    svg.setAttribute("aria-hidden", "true");
    path.setAttribute("d", shapes[name] ?? shapes.file ?? "");
    svg.append(path);
    return svg;
}
