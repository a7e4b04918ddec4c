// SPDX-License-Identifier: MPL-2.0
// Shows the stored data by tier and form, the savings, and the progress of conversions.

import {make} from "./dom.js";
import {count, size} from "./words.js";

/** @typedef {import("./types.js").Status} Status */
/** @typedef {import("./types.js").Usage} Usage */

/** @type {Record<string, string>} */
const titles = {ssd: "SSD", hdd: "HDD", bucket: "Bucket", plain: "Plain", compressed: "Compressed", coded: "Erasure-coded"};

/** @param {Usage} usage */
export function saved({bytes_saved: bytes, bytes_stored: stored}) {
    const sign = bytes < 0 ? "-" : "", amount = Math.abs(bytes);
    if (bytes + stored <= 0)
        return `${sign}${size(amount)}`;
    const percent = Math.round(100 * amount / (bytes + stored));
    return `${sign}${size(amount)} (${sign}${bytes > 0 ? Math.min(percent, 99) : percent}%)`;
}

/** @param {string} title @param {Usage} usage */
function row(title, usage) {
    return make("tr", {}, make("th", {scope: "row"}, title),
        ...[size(usage.bytes_data), size(usage.bytes_stored), saved(usage)].map((text) => make("td", {}, text)));
}

/** @param {string} title @param {import("./types.js").Conversion} conversion */
function progress(title, {queued, active, done, bytes_done: bytes}) {
    return queued + active + done === 0 ? [] : [`${title}: ${count(queued, "chunk")} queued, ${active} active, ${done} done (${size(bytes)}).`];
}

/** @param {import("./types.js").Storage} storage */
export const conversions = (storage) => [...progress("Erasure coding", storage.coding), ...progress("Moves to a bucket", storage.to_bucket)];

export function storageSection() {
    const summary = make("p", {}), body = make("tbody", {}), notes = make("div", {});
    const head = make("tr", {}, ...["Tier and form", "Data", "Stored", "Saved"].map((text) => make("th", {scope: "col"}, text)));
    const element = make("section", {class: "storage", hidden: ""}, make("h2", {}, "Storage"), summary,
        make("table", {}, make("thead", {}, head), body), notes);
    /** @param {Status} status */
    const update = ({storage, bytes_logical: logical, replicas}) => {
        element.hidden = storage.count === 0;
        summary.textContent = `The files have a logical size of ${size(logical)}. With their history, they use ${size(storage.bytes_stored)}. That saves ${
            saved(storage)}, compared with ${count(replicas, "plain replica")}.`;
        body.replaceChildren(...Object.entries(storage.tiers).flatMap(([tier, {forms}]) => Object.entries(forms)
            .filter(([, usage]) => usage.count > 0).map(([form, usage]) => row(`${titles[tier]} · ${titles[form]}`, usage))),
        row("Total", storage));
        notes.replaceChildren(...conversions(storage).map((line) => make("p", {class: "note"}, line)));
    };
    return {element, update};
}
