// SPDX-License-Identifier: MPL-2.0
// Questions to the gateway.

/** The gateway does not know us (any more). */
export class NotLoggedIn extends Error {}

/** An error reply of the API. `code` is the name of a libdfs error, such as DFS_EEXIST. */
class ApiError extends Error {
    /** @param {string} message @param {string} code */
    constructor(message, code) {
        super(message);
        this.code = code;
    }
}

/** Whether a request failed because its path already exists. @param {unknown} error */
export const alreadyExists = (error) => error instanceof ApiError && error.code === "DFS_EEXIST";

/** What it said when it refused. @param {number} status @param {string} text */
export function refusal(status, text) {
    if (status === 401)
        return new NotLoggedIn("You are not logged in.");
    try {
        const reply = JSON.parse(text);
        return new ApiError(reply.text, reply.error);
    } catch {
        return new Error(text.trim() || `The request failed with HTTP status ${status}.`);
    }
}

/**
 * @param {string} method @param {string} path of the API, with its query
 * @param {string} [body] @returns {Promise<any>} its JSON, or null
 */
export async function call(method, path, body) {
    let response;
    try {
        response = await fetch(`api/1/${path}`, {method, headers: {"X-Dfs": "1"}, body});
    } catch {
        throw new Error("Cannot connect to the gateway.");
    }
    const text = await response.text();
    if (!response.ok)
        throw refusal(response.status, text);
    return text ? JSON.parse(text) : null;
}

/** A path as a part of a URL: REF is percent-encoded already, but for what a query needs.
 * @param {string} ref */
export const query = (ref) => ref.replaceAll("+", "%2B").replaceAll("&", "%26");

/** NAME percent-encoded as in what the gateway answers. @param {string} name */
export const encode = (name) => encodeURIComponent(name).replace(/[!'()*]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`);

/** The bytes of NAME, percent-encoded, below the directory REF. @param {string} ref @param {string} name */
export const below = (ref, name) => `${ref === "/" ? "" : ref}/${encode(name)}`;

/** The last name of REF as text; bytes that are no UTF-8 stay encoded. @param {string} ref */
export function lastName(ref) {
    const part = ref.slice(ref.lastIndexOf("/") + 1);
    try {
        return decodeURIComponent(part);
    } catch {
        return part;
    }
}

/**
 * What is in the directory REF ("list"), or was ("removed"). The API doubles a backslash;
 * here names are as people write them, but for those that cannot be shown.
 * @param {"list" | "removed"} what @param {string} ref @param {string} [at] a snapshot
 * @returns {Promise<{entries: any[], more: boolean, encryption?: string, bucket?: any}>}
 */
export async function names(what, ref, at) {
    const listing = await call("GET", `${what}?path=${query(ref)}${at ? `&at=${encode(at)}` : ""}`);
    for (const entry of listing.entries) {
        const name = lastName(entry.ref);
        if (entry.name.replaceAll("\\\\", "\\") === name)
            entry.name = name;
    }
    return listing;
}

/** @param {string} ref */
export const parent = (ref) => ref.slice(0, ref.lastIndexOf("/")) || "/";
