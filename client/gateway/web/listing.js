// SPDX-License-Identifier: MPL-2.0
// Sources of entries that load in batches: the contents of a folder, and the results of a search.

import {call, encode, names, query, readableNames} from "./api.js";

/** @typedef {import("./types.js").Entry} Entry */
/** `load` appends the next batch while `more` is true. @typedef {{entries: Entry[], more: boolean, load: () => Promise<void>}} Source */

const FIRST_BATCH = 2000, BATCH = 10000;

/** @param {string} ref @param {string} [at] a snapshot @param {string} [parameters] of each query @returns {Promise<Source & import("./types.js").Listing>} */
export async function openFolder(ref, at, parameters = "") {
    /** @param {number} limit @param {Entry} [last] */
    const batch = (limit, last) => names("list", ref, `${parameters}&limit=${limit}${at ? `&at=${encode(at)}` : ""}${last ? `&after=${last.ref.split("/").at(-1)}` : ""}`);
    const folder = {...await batch(FIRST_BATCH), async load() {
        const last = folder.entries.at(-1), {entries, more} = await batch(BATCH, last);
        if (last !== folder.entries.at(-1)) /* another call has added this batch */
            return;
        folder.entries.push(...entries);
        folder.more = more;
    }};
    return folder;
}

/** @param {string} ref @param {string} text @param {"search" | "deleted"} [route] */
export function openSearch(ref, text, route = "search") {
    let after = "";
    /** @type {Source & {problems: import("./types.js").Problem[], shallow: boolean}} */
    const search = {entries: [], problems: [], shallow: false, more: true, async load() {
        const reply = await call("GET", `${route}?path=${query(ref)}&text=${encode(text)}&after=${query(after)}`);
        search.entries.push(...readableNames(reply.entries));
        search.problems.push(...reply.problems ?? []);
        search.shallow = Boolean(reply.shallow);
        after = reply.next;
        search.more = Boolean(after);
    }};
    return search;
}
