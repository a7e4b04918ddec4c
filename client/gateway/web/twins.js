// SPDX-License-Identifier: MPL-2.0
// Finds twins: names that differ only in letter case, or in the Unicode form of their accents.
// The cluster keeps twins apart, but people, Windows and macOS do not.

import {hasCode, lastName, names} from "./api.js";
import {ask} from "./dom.js";
import {fold} from "./words.js";

/** @typedef {{ref: string, type: string, size: number}} Twin */

/**
 * Reads the first 10,000 entries of FOLDER. The result's `find` returns those that have the name of REF or a twin of it.
 * @param {string} folder @param {string} [parameters] of the query
 */
export async function readTwins(folder, parameters) {
    /** @type {Map<string, Twin[]>} */
    const byName = new Map();
    const {entries, more} = await names("list", folder, parameters).catch((error) => {
        /* The change that follows creates the folder, or reports this error itself. */
        if (["DFS_ENOENT", "DFS_ENOTDIR", "DFS_EPERM"].some((code) => hasCode(error, code)))
            return {entries: [], more: false};
        throw error;
    });
    /** @param {string} ref */
    const find = (ref) => byName.get(fold(lastName(ref))) ?? [];
    for (const {ref, type, size} of entries)
        byName.set(fold(lastName(ref)), [...find(ref), {ref, type, size}]);
    return {find, more};
}

/** @param {string} ref */
export const describeTwin = (ref) => `“${lastName(ref)}” already exists. The two names differ only in letter case, or in the encoding of an accent.`;

/**
 * Asks before the new item REF in FOLDER becomes a twin, and throws if the user declines.
 * @param {string} folder @param {string} ref @param {string} [old] the item that is being renamed
 */
export async function confirmName(folder, ref, old) {
    const twins = (await readTwins(folder)).find(ref).filter((twin) => twin.ref !== old);
    if (twins[0] && twins.every((twin) => twin.ref !== ref) &&
        !await ask("Keep both names?", `${describeTwin(twins[0].ref)} Windows and macOS may confuse them.`, "Keep both"))
        throw new Error("Choose another name.");
}
