// SPDX-License-Identifier: MPL-2.0
// The logged-in user, and the order of the permissions.

import {call} from "./api.js";

/** @typedef {{ref: string, right: string}} Shared */
/** Without a name, the user is not known yet. @type {{id: number, name: string, admin: boolean, password: boolean, external?: boolean, shared?: Shared[], web_url?: string, s3_url?: string}} */
export const me = {id: 0, name: "", admin: false, password: false};

/** In ascending order. @type {Record<string, string>} */
export const PERMISSIONS = {read: "Read", add: "Read and add", write: "Read and write", manage: "Write and share"};

/** @param {string} right @param {"read" | "add" | "write" | "manage"} needed */
export const allows = (right, needed) => Object.keys(PERMISSIONS).indexOf(right) >= Object.keys(PERMISSIONS).indexOf(needed);

/** Returns the link that other people use for a relative URL. @param {string} relative */
export const publicLink = (relative) => new URL(relative, me.web_url ?? location.href).href;

/** Fails like an ended session if another user has logged in with another tab. */
export async function loadMe() {
    Object.assign(me, await call("GET", me.name ? `me?only-user=${me.id}` : "me"));
}
