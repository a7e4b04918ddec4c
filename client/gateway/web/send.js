// SPDX-License-Identifier: MPL-2.0
// Sends one file to the gateway. A large file goes in slices, and continues where a broken connection has left it.

import {Unreachable, alreadyExists, call, hasCode, query, refusal} from "./api.js";

/**
 * `broke` means that an earlier attempt may have stored the file. `id` names the gateway's resumable upload.
 * `replace` is the version of the file that the user has agreed to replace, or 0.
 * @typedef {{ref: string, replace: number, broke: boolean, id: string | null, cancel: AbortController}} Transfer
 */

const SLICE = 8 << 20;
const STALLED_MS = 120000; /* a lost network often causes no error */

/** Returns true if the destination is not in the state that the transfer requires. @param {unknown} error */
export const isConflict = (error) => alreadyExists(error) || hasCode(error, "DFS_ECONFLICT");

/** @param {Transfer} transfer */
const target = ({ref, replace}) => `path=${query(ref)}${replace ? `&version=${replace}` : ""}`;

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
        transfer.id ??= (await call("POST", `upload?${target(transfer)}&size=${file.size}`)).id;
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

/** Returns true if the cluster has the content of FILE at the destination. @param {Transfer} transfer @param {File} file */
async function isStored({ref, cancel: {signal}}, file) {
    try {
        const response = await fetch(`api/1/file?path=${query(ref)}`, {signal});
        const reader = response.ok && response.body?.getReader();
        for (let at = 0; reader;) {
            const {done, value} = await reader.read();
            if (done)
                return at === file.size;
            const own = new Uint8Array(await file.slice(at, at + value.length).arrayBuffer());
            if (own.length < value.length || own.some((byte, i) => byte !== value[i])) {
                await reader.cancel();
                break;
            }
            at += value.length;
        }
        return false;
    } catch {
        throw new Unreachable();
    }
}

/** After an error of the class Unreachable, another call continues the transfer.
 * @param {Transfer} transfer @param {File} file @param {(bytes: number) => void} progress */
export async function send(transfer, file, progress) {
    if (transfer.broke) /* browsers report a file that has changed as a network error */
        await file.slice(0, 1).arrayBuffer().catch(() => {
            throw new Error("The file was changed or removed during the upload. Select it again.");
        });
    try {
        await (file.size <= SLICE ? put(transfer, `file?${target(transfer)}`, file, progress) : sendSlices(transfer, file, progress));
    } catch (error) {
        if (!transfer.broke || !isConflict(error) || !await isStored(transfer, file))
            throw error;
    }
}
