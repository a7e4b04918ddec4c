// SPDX-License-Identifier: MPL-2.0
// The logged-in user, and the order of the permissions.

import {call, isWithin} from "./api.js";

/** @typedef {{ref: string, right: string}} Shared */
/** Without a name, the user is not known yet. @type {{id: number, name: string, admin: boolean, password: boolean, external?: boolean, shared?: Shared[], link_lifetime_seconds?: number, web_url?: string, s3_url?: string}} */
export const me = {id: 0, name: "", admin: false, password: false};

/** In ascending order. @type {Record<string, string>} */
export const PERMISSIONS = {read: "Read", add: "Read and add", write: "Read and write", manage: "Write and share"};
const SHARED_MAX = 200; /* the brokers omit further folders */

/** @param {string} right @param {"read" | "add" | "write" | "manage"} needed */
export const allows = (right, needed) => Object.keys(PERMISSIONS).indexOf(right) >= Object.keys(PERMISSIONS).indexOf(needed);

/** Returns the permission at REF, which the nearest shared folder decides. Without any information, the page offers everything.
 * @param {string} ref @param {Shared} [known] a folder above REF, whose permission also reflects modes and mirrors */
export function rightAt(ref, known = {ref: "", right: "manage"}) {
    const shared = !me.admin && me.shared && me.shared.length < SHARED_MAX ? me.shared : [];
    return shared.reduce((best, folder) => folder.ref.length > best.ref.length && isWithin(ref, folder.ref) ? folder : best, known).right;
}

/** Returns the link that other people use for a relative URL. @param {string} relative */
export const publicLink = (relative) => new URL(relative, me.web_url ?? location.href).href;

/** Fails like an ended session if another user has logged in with another tab. */
export async function loadMe() {
    Object.assign(me, await call("GET", me.name ? `me?only-user=${me.id}` : "me"));
}
