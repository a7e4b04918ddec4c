// SPDX-License-Identifier: MPL-2.0
// Describes the quotas that apply in a folder.

import {shownPath} from "./api.js";
import {make, meter} from "./dom.js";
import {count, size} from "./words.js";

/** The user's own quota has no `ref`. @typedef {{ref: string | null, bytes: number, files: number, quota_bytes: number, quota_files: number}} Quota */

/** @param {Quota} quota */
export function quotaLine({ref, bytes, files, quota_bytes: maxBytes, quota_files: maxFiles}) {
    /* For a folder that the user cannot read, the brokers report only the remainder, as an unused quota. */
    const limits = [maxBytes && `${size(Math.max(maxBytes - bytes, 0))}${bytes > 1 ? ` of ${size(maxBytes)}` : ""} free`,
        maxFiles && count(Math.max(maxFiles - files, 0), "more item")];
    const title = ref === null ? "Your quota" : `Quota of ${shownPath(ref)}`;
    return make("p", {class: "note quota"}, bytes + files === 0 ? null : meter(title, Math.max(maxBytes && bytes / maxBytes, maxFiles && files / maxFiles)),
        `${title}: ${limits.filter(Boolean).join(", ")}`);
}

/** Returns the lines of the quotas that leave the fewest bytes and the fewest items. @param {Quota[]} quotas */
export function tightestQuotas(quotas) {
    /** @param {"bytes" | "files"} kind */
    const tightest = (kind) => quotas.filter((quota) => quota[`quota_${kind}`] > 0)
        .sort((a, b) => (a[`quota_${kind}`] - a[kind]) - (b[`quota_${kind}`] - b[kind])).slice(0, 1);
    return [...new Set([...tightest("bytes"), ...tightest("files")])].map(quotaLine);
}
