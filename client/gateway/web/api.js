// SPDX-License-Identifier: MPL-2.0
// Questions to the gateway.

import {ask, askAndRun} from "./dom.js";

/** The gateway does not know us (any more). */
export class NotLoggedIn extends Error {}

/** An error reply of the API. `code` is the name of a libdfs error, such as DFS_EEXIST. */
class ApiError extends Error {
    /** @param {string} message @param {string} code @param {number} status */
    constructor(message, code, status) {
        super(message);
        this.code = code;
        this.status = status;
    }
}

/** The request or its reply was lost, so it is worth another attempt. */
export class Unreachable extends Error {
    constructor(message = "Connection lost.") {
        super(message);
    }
}

/** Returns true if the gateway or its cluster is unavailable, as during a failover. @param {unknown} error */
export const isTemporary = (error) => error instanceof Unreachable || (error instanceof ApiError && error.status === 503);

/** @param {unknown} error @param {string} code */
export const hasCode = (error, code) => error instanceof ApiError && error.code === code;

/** Whether a request failed because its path already exists. @param {unknown} error */
export const alreadyExists = (error) => hasCode(error, "DFS_EEXIST");

const WORDING = new Map([["permission denied", "You do not have permission to do this."],
    ["no space left on device", "The cluster has no free space. Contact an administrator."],
    ["already exists", "An item with this name already exists."], ["no such file or directory", "This item does not exist. It may have been moved or deleted."]]);

/** Turns an error text of the cluster into a sentence, without its advice for the command line. @param {string} text */
export function sentence(text) {
    const plain = text.replace(/ \([^()]* --[a-z][^()]*\)$/, "").replace(/[:;] (?:(?![:;] ).)*?(?:\bdfs-(?:client|cluster)\b|(?<![^ '])--[a-z]).*/, "");
    return WORDING.get(plain) ?? `${plain.replace(/^[a-z]/, (c) => c.toUpperCase())}${plain.endsWith(".") ? "" : "."}`;
}

/** @type {Set<string>} */
const warnings = new Set();

/** Returns and forgets the warnings about lost protection, each after a space. */
export function takeWarnings() {
    const text = [...warnings].map((warning) => ` ${sentence(warning)}`).join("");
    warnings.clear();
    return text;
}

/** What it said when it refused. @param {number} status @param {string} text */
export function refusal(status, text) {
    if (status === 401)
        return new NotLoggedIn("You are not logged in.");
    if ([0, 502, 504].includes(status)) /* the last two come from a proxy */
        return new Unreachable();
    try {
        const reply = JSON.parse(text);
        return new ApiError(reply.error === "DFS_EVERSION" ? "This function is not available until an administrator upgrades the cluster." : sentence(reply.text), reply.error, status);
    } catch {
        return new Error(text.trim() || `The request failed with HTTP status ${status}.`);
    }
}

const CONFIRMATION = "X-Dfs-Confirmation";
/** The latest request that replaces the session. @type {Promise<unknown>} */
let replacement = Promise.resolve();
/** The latest request for the status. @type {Promise<unknown>} */
let poll = Promise.resolve();
/** The latest dialog for a confirmation. A login in another tab ends the session before its successor arrives. @type {Promise<unknown>} */
let confirming = Promise.resolve();
const POLL_WAIT_MS = 5000, LOGIN_WAIT_MS = 60000;

/** @param {Promise<unknown>} promise @param {number} ms */
const waitAtMost = (promise, ms) => Promise.race([promise, new Promise((resolve) => {
    setTimeout(resolve, ms);
})]);

/** The tabs of a browser share the session, so they also share its confirmation. */
const confirmation = () => localStorage.getItem(CONFIRMATION) ?? "";

/** Single sign-on returns with the confirmation in the address, and the page restores its view. */
if (location.hash.startsWith("#confirmation=")) {
    localStorage.setItem(CONFIRMATION, location.hash.replace(/^.*?=|[^\w.-]/g, ""));
    history.replaceState(null, "", location.pathname + (sessionStorage.getItem("view") ?? ""));
}

/** @param {string} method @param {string} path @param {string} [body] */
async function exchange(method, path, body) {
    try {
        const response = await fetch(`api/1/${path}`, {method, headers: {"X-Dfs": "1", [CONFIRMATION]: method === "GET" ? "" : confirmation()}, body});
        const received = response.headers.get(CONFIRMATION);
        if (received)
            localStorage.setItem(CONFIRMATION, received);
        return {response, text: await response.text()};
    } catch {
        throw new Unreachable();
    }
}

/**
 * A poll would fail if it overlapped the replacement of its session, so each waits for the other.
 * @param {string} method @param {string} path @param {string} [body]
 */
function exchangeInTurn(method, path, body) {
    const replaces = /^(login|password)/.test(path);
    if (!replaces && path !== "status")
        return exchange(method, path, body);
    const turn = replaces ? waitAtMost(poll, POLL_WAIT_MS) : replacement;
    const reply = turn.then(() => exchange(method, path, body));
    if (replaces)
        replacement = reply.catch(() => null);
    else
        poll = reply.catch(() => null);
    return reply;
}

/** Resolves to null if the user cancels. @param {string} means "password", "sso" or "link" */
function askToConfirm(means) {
    if (means === "sso")
        return ask("Log in again", "This action changes who has access, so it needs a recent login. It opens in another tab. Then come back here.", "Log in again")
            .then((agreed) => agreed && window.open("sso") && ask("Log in again", "Continue when you have logged in.", "Continue"));
    if (means !== "password" || !isSecureContext)
        return ask("Log in again", "This action changes who has access, so it needs a recent login. Run “dfs-client login”, open its link in another tab, and then continue here.", "Continue");
    return askAndRun("Confirm your password", "This action changes who has access. You will not be asked again for 15 minutes.", "Confirm", {fields: {"Password": ""}, password: true},
        ([password = ""]) => call("POST", "confirm", JSON.stringify({password: password.normalize("NFC")})).then(() => true));
}

/**
 * Repeats a refused request after the user has confirmed it, or if its session was replaced meanwhile.
 * @param {string} method @param {string} path of the API, with its query
 * @param {string} [body] @returns {Promise<any>} its JSON, or null
 */
export async function call(method, path, body) {
    const before = confirmation(), reply = exchangeInTurn(method, path, body);
    const {response, text} = await reply, means = response.headers.get("X-Dfs-Confirm-With");
    if (means)
        confirming = askToConfirm(means);
    if (means && !await confirming)
        throw new Error("The action was not confirmed, so nothing was changed.");
    if (means || (response.status === 401 && method === "GET" && await waitAtMost(confirming, LOGIN_WAIT_MS).then(() => replacement).then(confirmation) !== before))
        return call(method, path, body);
    /** @type {string[]} */
    const received = JSON.parse(`[${response.headers.get("X-Dfs-Warning") ?? ""}]`);
    if (!response.ok) {
        const error = refusal(response.status, text);
        error.message = [error.message, ...received.map(sentence)].join(" ");
        throw error;
    }
    for (const warning of received)
        warnings.add(warning);
    return text ? JSON.parse(text) : null;
}

/** A path as a part of a URL: REF is percent-encoded already, but for what a query needs.
 * @param {string} ref */
export const query = (ref) => ref.replaceAll("+", "%2B").replaceAll("&", "%26");

/** NAME percent-encoded as in what the gateway answers. @param {string} name */
export const encode = (name) => encodeURIComponent(name).replace(/[!'()*]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`);

/** The bytes of NAME, percent-encoded, below the directory REF. @param {string} ref @param {string} name */
export const below = (ref, name) => `${ref === "/" ? "" : ref}/${encode(name)}`;

/** Returns the Nth choice for a name that is taken, such as "name (2).txt". @param {string} ref @param {number} n @param {boolean} isFile */
export const numbered = (ref, n, isFile) => n > 1 ? ref.replace(isFile ? /([^/])(\.[^./]*)?$/ : /(.)()$/, `$1%20%28${n}%29$2`) : ref;

/** The last name of REF as text; bytes that are no UTF-8 stay encoded. @param {string} ref */
export function lastName(ref) {
    const part = ref.slice(ref.lastIndexOf("/") + 1);
    try {
        return decodeURIComponent(part);
    } catch {
        return part;
    }
}

/** Returns the path REF as text. @param {string} ref */
export const shownPath = (ref) => ref.split("/").map(lastName).join("/");

/** Returns true if REF is FOLDER or lies below it. @param {string} ref @param {string} folder */
export const isWithin = (ref, folder) => ref === folder || ref.startsWith(folder === "/" ? "/" : `${folder}/`);

/** Undoes the doubling of backslashes in the names that need no other escapes. @param {import("./types.js").Entry[]} entries */
export function readableNames(entries) {
    for (const entry of entries) {
        const name = lastName(entry.ref);
        if (entry.name.replaceAll("\\\\", "\\") === name)
            entry.name = name;
    }
    return entries;
}

/**
 * Lists the entries of the directory REF.
 * @param {"list"} what @param {string} ref @param {string} [parameters] of the query
 * @returns {Promise<import("./types.js").Listing>}
 */
export async function names(what, ref, parameters = "") {
    const listing = await call("GET", `${what}?path=${query(ref)}${parameters}`);
    readableNames(listing.entries);
    return {...listing, ref};
}

/** @param {string} ref */
export const parent = (ref) => ref.slice(0, ref.lastIndexOf("/")) || "/";
