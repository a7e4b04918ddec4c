// SPDX-License-Identifier: MPL-2.0
// Numbers and times as a person reads them.

const units = ["bytes", "KiB", "MiB", "GiB", "TiB", "PiB"];

/** @param {number} n */
export function size(n) {
    let unit = 0;
    while (n >= 1023.5 && unit < units.length - 1) {
        n /= 1024;
        unit++;
    }
    const digits = unit === 0 || n >= 100 ? 0 : 1;
    return `${n.toLocaleString("en", {maximumFractionDigits: digits})} ${unit === 0 && n === 1 ? "byte" : units[unit]}`;
}

/** @param {number} n @param {string} one @param {string} [many] */
export function count(n, one, many = `${one}s`) {
    return `${n.toLocaleString("en")} ${n === 1 ? one : many}`;
}

/** About how long. @param {number} seconds */
export function duration(seconds) {
    if (seconds < 90)
        return count(Math.max(1, Math.round(seconds)), "second");
    if (seconds < 90 * 60)
        return count(Math.round(seconds / 60), "minute");
    if (seconds < 36 * 3600)
        return count(Math.round(seconds / 3600), "hour");
    return count(Math.round(seconds / 86400), "day");
}

/** The time of day, with the date when that was another day. @param {Date} when */
export function moment(when) {
    const today = new Date().toDateString() === when.toDateString();
    const time = when.toLocaleTimeString([], {hour: "2-digit", minute: "2-digit"});
    return today ? time : `${when.toLocaleDateString()} ${time}`;
}

/** "w1", "w1 and w2", "w1, w2 and w3". @param {string[]} names */
export function list(names) {
    const last = names[names.length - 1] ?? "";
    return names.length < 2 ? last : `${names.slice(0, -1).join(", ")} and ${last}`;
}

export const LINK_NAME = /^download-link-([0-9a-f]{8})$/;
/** Names the author of a change. Only an upload link can make one. @param {string} name */
export const userName = (name) => name.replace(LINK_NAME, "upload link $1");

/** Returns a form of TEXT that is equal for all letter cases and Unicode forms. @param {string} text */
export const fold = (text) => text.toLowerCase().normalize("NFC");
