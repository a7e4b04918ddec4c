// SPDX-License-Identifier: MPL-2.0
// The overview for administrators. The banner above it lists the health conditions and their remedies.

import {call} from "./api.js";
import {item, make, meter, update} from "./dom.js";
import {plots} from "./speed.js";
import {conversions, saved} from "./storage.js";
import {count, duration, moment, size} from "./words.js";

/** @typedef {import("./types.js").Status} Status */
/** @typedef {import("./types.js").Worker} Worker */
/** @typedef {{worker: string, tier: string, capacity: number, used: number}} Disk */
/** @typedef {{path: string, cluster: string, source: string, state: string, as_of: string | null, files_left: number, bytes_left: number, error: string | null}} Mirror */
/** @typedef {{disks: Disk[], backup_age_seconds: number | null, mirrors: Mirror[], mirrors_error?: string}} Details */

/** @type {Record<string, string>} */
const MIRROR_STATES = {home: "Primary", late: "Old primary", "no dfs-link": "No mirroring daemon is running", stuck: "Stuck", follower: "Mirroring", "first copy": "Making the first copy"};

/** @param {string} text */
const note = (text) => make("p", {class: "note"}, text);
/** @param {string} title @param {string} value @param {...(HTMLElement | null)} content */
const tile = (title, value, ...content) => make("section", {class: "card", "aria-label": title}, make("h2", {}, title), make("p", {class: "value"}, value), ...content);
/** @param {Worker} worker */
const isReachable = ({state}) => !["dead", "suspect", "removed"].includes(state);

/** @param {Status} status */
function capacityTile({workers}) {
    const live = workers.filter(isReachable);
    const used = live.reduce((sum, w) => sum + w.bytes_used, 0), free = live.reduce((sum, w) => sum + w.bytes_free, 0);
    return tile("Capacity", `${size(free)} free`, meter("Used capacity", used / (used + free)), note(`${size(used)} of ${size(used + free)} used on ${count(live.length, "worker")}`));
}

/** @param {Status} status @param {number} peak the most chunks that this view has seen waiting for repair */
function repairTile({repair, chunks_under_replicated: left, chunks_lost: lost, chunks_moving: moving}, peak) {
    const facts = [lost > 0 && `${count(lost, "chunk")} unavailable`, moving > 0 && `${count(moving, "replica")} to move`, repair.held && "Paused",
        repair.active > 0 && `${size(repair.bytes_per_second)}/s`, repair.eta_seconds && `About ${duration(repair.eta_seconds)} left`,
        repair.waiting > 0 && `${count(repair.waiting, "chunk")} waiting for ${repair.no_room > 0 ? "free space" : "a worker"}`].filter(Boolean);
    return tile("Repair", left > 0 ? `${count(left, "chunk")} left` : lost > 0 ? "Blocked" : moving > 0 ? "Moving data" : "Nothing to repair",
        left > 0 ? make("progress", {max: String(peak), value: String(peak - left), "aria-label": "Progress of repair"}) : null,
        note(facts.join(" · ") || (left > 0 ? "Waiting to start" : "No chunk is under-replicated")));
}

/** @param {Status} status */
function conversionTile({storage}) {
    const {coding, to_bucket: bucket} = storage, lines = conversions(storage);
    const left = coding.queued + coding.active + bucket.queued + bucket.active, done = coding.done + bucket.done, blocked = coding.blocked + bucket.blocked;
    return tile("Conversion", left > 0 ? `${count(left, "chunk")} left` : blocked > 0 ? `${count(blocked, "chunk")} blocked` : "Nothing to convert",
        left > 0 ? make("progress", {max: String(left + done), value: String(done), "aria-label": "Progress of conversion"}) : null,
        ...(lines.length ? lines : ["Erasure coding and moves to a bucket"]).map(note));
}

/** @param {Status} status */
function backupTile({backups: {scheduled, age_seconds: age}, conditions}) {
    const has = (/** @type {string} */ code) => conditions.some((condition) => condition.code === code);
    return tile("File backup", age !== null ? `${duration(age)} old` : scheduled ? "None yet" : scheduled === 0 ? "Not scheduled" : "Unknown",
        note(has("BACKUP_FAILED") ? "A backup has failed" : has("BACKUP_OVERDUE") ? "A backup is overdue" : "The newest backup outside the cluster"));
}

/** @param {Worker} worker @param {Disk[]} disks */
function workerLine(worker, disks) {
    const {name, state, condition, trouble} = worker, reachable = isReachable(worker);
    return make("li", {class: reachable && !trouble ? "" : "bad"},
        `Worker ${name}: ${reachable ? state : "unreachable"}${reachable && condition !== "ok" ? `, ${condition}` : ""}${trouble ? `. ${trouble}` : ""}`,
        worker.bucket ? note(`${size(worker.bytes_by_tier.bucket)} in an S3 bucket`) : null,
        ...disks.filter((disk) => reachable && disk.worker === name).map(({tier, used, capacity}) =>
            make("p", {class: "note quota"}, meter(`A disk of ${name}`, used / capacity), `${tier.toUpperCase()}: ${size(used)} of ${size(capacity)}`)));
}

/** @param {Status} status @param {Disk[]} disks */
function hostCards({brokers, workers}, disks) {
    const hostOf = (/** @type {{endpoint: string}} */ node) => node.endpoint.replace(/^\w+:\/\/|:\d+$/g, "");
    const current = workers.filter(({state}) => state !== "removed");
    return [...new Set([...brokers, ...current].map(hostOf))].sort().map((host) => make("section", {class: "card host"}, make("h3", {}, host),
        make("ul", {}, ...brokers.filter((b) => hostOf(b) === host).map(({name, role}) => make("li", {class: role === "down" ? "bad" : ""}, `Broker ${name}: ${role}`))),
        make("ul", {}, ...current.filter((w) => hostOf(w) === host).map((worker) => workerLine(worker, disks)))));
}

/** @param {Mirror} mirror */
const mirrorItem = ({path, cluster, source, state, as_of: time, files_left: files, bytes_left: bytes, error}) => item(path,
    [MIRROR_STATES[state] ?? state, `${cluster}:${source}`, time && `Current as of ${moment(new Date(time))}`, files > 0 && `${count(files, "file")} (${size(bytes)}) left`, error]);

/** @param {HTMLElement} main @returns {import("./main.js").View} */
export function showOverview(main) {
    const tiles = make("div", {class: "tiles"}), hosts = make("div", {class: "hosts"}), mirrors = make("ul", {class: "keys"}), charts = plots();
    const missing = note("The state of the cluster is unknown.");
    const parts = make("div", {}, make("h2", {}, "Hosts and disks"), hosts, make("h2", {}, "Mirrors"), mirrors);
    /** @type {Status | null} */
    let status = null;
    /** @type {Details | null} */
    let details = null;
    let peak = 0, loading = false, complete = () => {};

    const draw = () => {
        tiles.hidden = parts.hidden = !status;
        missing.hidden = Boolean(status);
        if (!status)
            return;
        const age = details?.backup_age_seconds ?? null;
        peak = status.chunks_under_replicated && Math.max(peak, status.chunks_under_replicated);
        update(tiles, [capacityTile(status),
            tile("Files", size(status.bytes_logical), note(`${count(status.files, "file")}, ${size(status.bytes_unique)} of unique data with their history`)),
            tile("Savings", saved(status.storage), note(`Compared with ${count(status.replicas, "plain replica")}`)),
            repairTile(status, peak), conversionTile(status), backupTile(status),
            tile("Metadata backup", age === null ? "Not confirmed" : `${duration(age)} old`, note("The newest backup on a worker"))]);
        update(hosts, hostCards(status, details?.disks ?? []));
        update(mirrors, details?.mirrors.length ? details.mirrors.map(mirrorItem)
            : [make("li", {class: "card"}, !details || details.mirrors_error ? `The state of the mirrors is unknown. ${details?.mirrors_error ?? ""}` : "This cluster has no mirrors.")]);
    };
    draw();
    main.replaceChildren(make("h1", {}, "Overview"), missing, tiles, charts.element, parts);
    return {leave: charts.leave, loaded: new Promise((resolve) => complete = () => resolve(null)), async update(current) {
        status = current;
        draw();
        charts.refresh();
        if (loading || !status)
            return;
        loading = true;
        details = await call("GET", "overview").catch(() => null);
        loading = false;
        draw();
        complete();
    }};
}
