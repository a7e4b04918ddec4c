// SPDX-License-Identifier: MPL-2.0
// The one line that says whether all files are safe.

import {count, duration, list, moment} from "./words.js";

/** @typedef {import("./types.js").Status} Status */
/** @typedef {import("./types.js").Worker} Worker */
/** @typedef {{level: "good" | "warning" | "bad", text: string, files?: string[]}} Safety */

/** @param {Worker} worker */
const isGone = (worker) => worker.state === "dead" || worker.state === "suspect";

/** "w2 has been unreachable since 14:03" @param {Worker[]} gone */
function silence(gone) {
    const longest = Math.max(...gone.map((w) => w.heard_ago_ms));
    const since = longest > 0 ? ` since ${moment(new Date(Date.now() - longest))}` : "";
    const verbs = since ? ["has been", "have been"] : ["is", "are"];
    return `${list(gone.map((w) => w.name))} ${verbs[gone.length === 1 ? 0 : 1]} unreachable${since}`;
}

/** What repair does about missing copies. @param {Status} status @param {Worker[]} gone */
function repairing(status, gone) {
    const missing = status.chunks_under_replicated;
    const {repair} = status;
    /* In its first seconds it may come back: nothing is counted, or copied, yet. */
    if (missing === 0 && gone.some((w) => w.state === "suspect"))
        return "If a worker stays unreachable, its data is re-replicated.";
    if (missing === 0)
        return "All data has been re-replicated on the other workers.";
    const chunks = count(missing, "chunk");
    const are = missing === 1 ? "is" : "are";
    if (repair.no_room > 0)
        return `${chunks} ${are} under-replicated, and the other workers do not have enough free space.`;
    if (repair.no_worker > 0)
        return `${chunks} ${are} under-replicated, and no other worker is available for a new replica.`;
    if (repair.held)
        return `${chunks} ${are} under-replicated. Repair is paused because many workers failed at once.`;
    const left = repair.eta_seconds === null ? "" : ` (about ${duration(repair.eta_seconds)} remaining)`;
    return `${chunks} ${are} being re-replicated${left}.`;
}

/** @param {Status} status @param {Worker[]} gone @returns {Safety} */
function loss(status, gone) {
    const {files_lost: lost} = status;
    const files = lost > 0 ? count(lost, "file") : "Some files";
    const text = gone.length > 0
        ? `${files} cannot be read: ${silence(gone)}.`
        : `${files} cannot be read: some of ${lost === 1 ? "its" : "their"} data has no replica on any worker.`;
    return {level: "bad", text, files: status.lost_files};
}

/** @param {Status | null} status @param {string | null} reason @returns {Safety} */
export function safety(status, reason) {
    if (!status)
        return {level: "bad", text: `The cluster is unavailable: ${(reason ?? "the cause is unknown").replace(/\.$/, "")}.`};
    const workers = status.workers.filter((w) => w.state !== "removed");
    const gone = workers.filter(isGone);
    if (status.chunks_lost > 0)
        return loss(status, gone);
    if (gone.length > 0)
        return {level: "warning", text: `${silence(gone)}. All files are readable. ${repairing(status, gone)}`};
    if (status.chunks_under_replicated > 0)
        return {level: "warning", text: `All files are readable. ${repairing(status, gone)}`};
    const ill = workers.find((w) => w.condition !== "ok");
    if (ill)
        return {level: "warning", text: `All data is fully replicated, but the disk of ${ill.name} ${
            ill.condition === "full" ? "is full" : `is ${ill.condition}`}.`};
    const down = status.brokers.filter((b) => b.role === "down").map((b) => b.name);
    if (down.length > 0)
        return {level: "warning", text: `All data is fully replicated, but ${down.length === 1 ? "broker" : "brokers"} ${
            list(down)} ${down.length === 1 ? "is" : "are"} down.`};
    const coded = Object.values(status.storage.tiers).some(({forms}) => (forms.coded?.count ?? 0) > 0);
    if (status.replicas < 2)
        return {level: "warning", text: "All files are readable, but the cluster keeps only one replica. A disk failure will lose data."};
    return {level: "good", text: `Healthy: all data is fully replicated${coded ? " or erasure-coded" : ""} (${status.replicas} replicas, ${
        count(workers.length, "worker")}).`};
}
