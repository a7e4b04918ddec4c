// SPDX-License-Identifier: MPL-2.0
// Sends one file to the gateway. A large file goes in slices, and continues where a broken connection has left it.

import {NotLoggedIn, Unreachable, alreadyExists, call, hasCode, isTemporary, query, refusal} from "./api.js";

/**
 * `broke` means that an earlier attempt may have stored the file. `id` names the gateway's resumable upload.
 * `replace` is the version of the file that the user has agreed to replace, or 0. `user` is the ID of that user.
 * @typedef {{ref: string, user: number, replace: number, broke: boolean, id: string | null, cancel: AbortController}} Transfer
 */

const SLICE = 8 << 20;
const STALLED_MS = 120000; /* a lost network often causes no error */

/** Returns true if the destination is not in the state that the transfer requires. @param {unknown} error */
export const isConflict = (error) => alreadyExists(error) || hasCode(error, "DFS_ECONFLICT");

/** Returns a query for REF that the gateway refuses in the session of any other user. @param {Transfer} transfer @param {string} [ref] */
export const place = (transfer, ref = transfer.ref) => `path=${query(ref)}&only-user=${transfer.user}`;

/** @param {Transfer} transfer @param {File} file */
const target = (transfer, file) => `${place(transfer)}&mtime=${file.lastModified}${transfer.replace ? `&version=${transfer.replace}` : ""}`;

/** @param {Transfer} transfer @param {string} path @param {Blob} body @param {(bytes: number) => void} progress @returns {Promise<any>} */
function put({replace, cancel: {signal}}, path, body, progress) {
    return new Promise((resolve, reject) => {
        signal.throwIfAborted();
        const request = new XMLHttpRequest(), abort = () => request.abort();
        let timer = setTimeout(abort, STALLED_MS);
        signal.addEventListener("abort", abort);
        request.open("PUT", `api/1/${path}`);
        request.setRequestHeader("X-Dfs", "1");
        if (!replace)
            request.setRequestHeader("If-None-Match", "*");
        request.upload.onprogress = (event) => {
            clearTimeout(timer);
            timer = setTimeout(abort, STALLED_MS);
            progress(event.loaded);
        };
        request.onloadend = () => {
            const {status, responseText: text} = request;
            clearTimeout(timer);
            signal.removeEventListener("abort", abort);
            if (status > 0 && status < 300)
                resolve(text && JSON.parse(text));
            else
                reject(refusal(status, text));
        };
        request.send(body);
    });
}

/** Frees the gateway's part of the transfer. After a failure, the gateway does so within an hour. @param {Transfer} transfer */
export async function release(transfer) {
    const {id} = transfer;
    transfer.id = null;
    if (id)
        await call("DELETE", `upload?id=${id}`).catch(() => {});
}

/** @param {Transfer} transfer @param {File} file @param {(bytes: number) => void} progress */
async function sendSlices(transfer, file, progress) {
    try {
        transfer.id ??= (await call("POST", `upload?${target(transfer, file)}&size=${file.size}`)).id;
        for (let state = await call("PUT", `upload?id=${transfer.id}&offset=0`); !state.done;) {
            const {offset} = state;
            state = await put(transfer, `upload?id=${transfer.id}&offset=${offset}`, file.slice(offset, offset + SLICE), (bytes) => progress(offset + bytes));
        }
    } catch (error) {
        if (!(error instanceof Unreachable))
            await release(transfer);
        if (hasCode(error, "DFS_EAGAIN"))
            throw new Unreachable("The gateway is busy.");
        throw hasCode(error, "DFS_EPRUNED") ? new Unreachable("The gateway has lost the upload.") : error;
    }
    await release(transfer);
}

/** @param {File} file @param {number} offset @param {number} length */
const read = (file, offset, length) => file.slice(offset, offset + length).arrayBuffer().catch(() => {
    throw new Error("The file was changed or removed during the upload. Select it again.");
});

/** Browsers have no digests without HTTPS, so there the slice is downloaded. @param {string} where @param {number} offset @param {ArrayBuffer} own @param {string} sha256 */
async function isSameSlice(where, offset, own, sha256) {
    if (crypto.subtle)
        return [...new Uint8Array(await crypto.subtle.digest("SHA-256", own))].map((byte) => byte.toString(16).padStart(2, "0")).join("") === sha256;
    const lost = () => Promise.reject(new Unreachable());
    const response = await fetch(`api/1/file?${where}`, {headers: {Range: `bytes=${offset}-${offset + own.byteLength - 1}`}}).catch(lost);
    if (!response.ok)
        throw refusal(response.status, await response.text());
    const stored = new Uint8Array(await response.arrayBuffer().catch(lost));
    return new Uint8Array(own).every((byte, i) => byte === stored[i]);
}

/**
 * Returns true if one version of REF has the content of FILE. Equal sizes and dates would not prove that.
 * @param {Transfer} transfer @param {string} ref @param {File} file @param {(bytes: number) => void} progress
 */
export async function isStored(transfer, ref, file, progress) {
    const where = place(transfer, ref);
    try {
        for (let offset = 0, first; offset === 0 || offset < file.size; offset += SLICE) {
            transfer.cancel.signal.throwIfAborted();
            progress(offset);
            const [{size, version, sha256}, own] = await Promise.all([call("GET", `digest?${where}&offset=${offset}`), read(file, offset, SLICE)]);
            first ??= version;
            if (size !== file.size || version !== first || (size > 0 && !await isSameSlice(where, offset, own, sha256)))
                return false;
        }
        return true;
    } catch (error) {
        if (error instanceof NotLoggedIn || isTemporary(error))
            throw error;
        return false; /* the user can then replace a file that is unreadable */
    }
}

/** After an error of the class Unreachable, another call continues the transfer.
 * @param {Transfer} transfer @param {File} file @param {(bytes: number) => void} progress */
export async function send(transfer, file, progress) {
    if (transfer.broke) /* browsers report a file that has changed as a network error */
        await read(file, 0, 1);
    await (file.size <= SLICE ? put(transfer, `file?${target(transfer, file)}`, file, progress) : sendSlices(transfer, file, progress));
}
