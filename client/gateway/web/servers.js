// SPDX-License-Identifier: MPL-2.0
// The view of the servers: how each is, how full, and what follows if it dies.

import {call} from "./api.js";
import {ask, complain, make} from "./dom.js";
import {storageSection} from "./storage.js";
import {count, duration, list, size} from "./words.js";

/** @typedef {import("./types.js").Status} Status */
/** @typedef {import("./types.js").Worker} Worker */
/** @typedef {import("./types.js").Loss} Loss */

/** @type {Record<string, string>} */
const states = {up: "Up", joining: "Joining the cluster", draining: "Draining: copying its data to the other workers", removed: "Removed"};

/** Describes the repair that would follow a failure. @param {Loss} loss */
function repair(loss) {
    const pieces = [];
    if (loss.repair_replicas > 0)
        pieces.push(count(loss.repair_replicas, "replica"));
    if (loss.repair_shards > 0)
        pieces.push(count(loss.repair_shards, "shard"));
    const needed = `${list(pieces)} (${size(loss.repair_bytes)})`;
    const lines = [`${count(loss.degraded_chunks, "chunk")} would stay readable, but would lose ${needed}.`];
    if (loss.exposed_chunks > 0)
        lines.push(`Until repair ends, ${count(loss.exposed_chunks, "chunk")} might not survive another failure.`);
    if (loss.unplaceable_chunks > 0)
        lines.push(`Too few workers or failure domains would remain to protect ${count(loss.unplaceable_chunks, "chunk")} fully.`);
    else if (loss.bytes_free < loss.repair_bytes)
        lines.push(`Repair could not finish, because the other workers have only ${size(loss.bytes_free)} free.`);
    else
        lines.push("The other workers have enough free space for the repair.");
    return lines;
}

/** Describes the predicted effect of a failure, in sentences. @param {Loss} loss */
export function explain(loss) {
    const lines = [];
    if (loss.unreadable_chunks > 0)
        lines.push(`${size(loss.unreadable_bytes)} in ${count(loss.unreadable_chunks, "chunk")} would become unreadable.`);
    else
        lines.push(loss.sample === null ? "No files would be lost." : "No chunk in the sample would be lost.");
    if (loss.unreadable_chunks > 0 && loss.single_copy_policies.length > 0)
        lines.push(`Files under the ${loss.single_copy_policies.length === 1 ? "policy" : "policies"} ${list(loss.single_copy_policies)} have only one replica.`);
    if (loss.degraded_chunks > 0)
        lines.push(...repair(loss));
    if (loss.workers_left < loss.min_replicas)
        lines.push(`Writes would fail, because they need at least ${count(loss.min_replicas, "worker")}.`);
    if (loss.sample !== null)
        lines.push(`This estimate uses a sample of ${count(loss.sample, "chunk")}.`);
    return lines;
}

/** Shows the prediction for the comma-separated NAMES in ANSWER. @param {string} names @param {HTMLElement} answer */
function predict(names, answer) {
    call("GET", `what-if?worker=${encodeURIComponent(names)}`).then((loss) =>
        answer.replaceChildren(...explain(loss).map((line) => make("p", {}, line)))).catch(complain);
}

/** Returns the form that predicts several simultaneous failures. */
function failuresForm() {
    const names = make("input", {type: "text", required: "", placeholder: "w1, w2:1, dc1/rack2", "aria-label": "Workers, disks or failure domains"});
    const answer = make("div", {class: "answer", "aria-live": "polite"});
    const form = make("form", {class: "tools"}, names, make("button", {type: "submit"}, "What if these fail?"));
    form.addEventListener("submit", (event) => {
        event.preventDefault();
        predict(names.value.split(/[\s,]+/).filter(Boolean).join(","), answer);
    });
    return make("div", {class: "failures"}, form, answer);
}

/** @param {string} name @param {boolean} empty */
async function askDrain(name, empty) {
    const answer = empty ? await ask(`Drain ${name}?`,
        "Draining copies this worker's data to the other workers, so that you can shut it down. All files stay readable, and you can return the worker to service later.", "Drain worker") : [];
    if (answer)
        await call("POST", `drain?worker=${encodeURIComponent(name)}&empty=${empty ? "yes" : "no"}`);
}

/** @param {Worker} worker */
function card(worker) {
    const title = make("h2", {}), state = make("p", {class: "state"}), trouble = make("p", {class: "trouble"});
    const full = make("meter", {min: "0", max: "1", high: "0.85", optimum: "0"});
    const room = make("p", {class: "note"});
    const answer = make("div", {class: "answer", "aria-live": "polite"});
    const button = make("button", {type: "button", onclick: () => predict(worker.name, answer)}, `What if ${worker.name} fails?`);
    let draining = false;
    const drain = make("button", {type: "button", onclick: () => {
        askDrain(worker.name, !draining).catch(complain);
    }});
    const element = make("section", {class: "card"}, title, state, trouble, full, room,
        make("div", {class: "tools"}, button, drain), answer);
    /** @param {Worker} now @param {import("./types.js").Status} status */
    const update = (now, status) => {
        const total = now.bytes_used + now.bytes_free;
        const gone = now.state === "dead" || now.state === "suspect";
        const ill = status.conditions.filter((c) => c.objects.some((name) => name.split(":")[0] === now.name)).map((c) => c.text).join("\n");
        title.textContent = now.name;
        draining = now.state === "draining";
        drain.textContent = draining ? "Return to service" : "Drain";
        drain.hidden = gone;
        state.textContent = gone ? `Unreachable${now.heard_ago_ms > 0 ? ` for ${duration(now.heard_ago_ms / 1000)}` : ""}`
            : draining && now.drained ? "Drained: safe to shut down" : states[now.state] ?? now.state;
        element.classList.toggle("gone", gone);
        trouble.textContent = ill;
        trouble.hidden = !ill;
        full.hidden = gone || now.bucket;
        full.value = total > 0 ? now.bytes_used / total : 0;
        full.setAttribute("aria-label", `${now.name} is ${Math.round(full.value * 100)}% full`);
        const space = now.bucket ? `${size(now.bytes_by_tier.bucket)} in an S3 bucket` : `${size(now.bytes_used)} used, ${size(now.bytes_free)} free`;
        room.textContent = gone ? "" : `${space}${
            now.location === `local/${now.name}` ? "" : ` · ${now.location}`}`;
        button.hidden = now.state === "dead";
        if (gone)
            answer.replaceChildren();
    };
    return {element, update};
}

/** @param {HTMLElement} main @returns {import("./main.js").View} */
export function showServers(main) {
    const grid = make("div", {class: "cards"}), brokers = make("ul", {class: "brokers"});
    /** @type {Map<string, ReturnType<typeof card>>} */
    const cards = new Map();
    const storage = storageSection();
    const missing = make("p", {hidden: true}, "The state of the nodes is unknown.");
    const nodes = make("div", {}, grid, failuresForm(), storage.element, make("h2", {}, "Brokers"),
        make("p", {class: "note"}, "Brokers store the metadata. The cluster is available while a majority of the brokers is up."), brokers);
    main.replaceChildren(make("h1", {}, "Workers"), missing, nodes);
    return {update(status) {
        nodes.hidden = !status;
        missing.hidden = !nodes.hidden;
        if (!status)
            return;
        storage.update(status);
        const workers = status.workers.filter((w) => w.state !== "removed");
        for (const worker of workers) {
            const there = cards.get(worker.name) ?? card(worker);
            if (!cards.has(worker.name)) {
                cards.set(worker.name, there);
                grid.append(there.element);
            }
            there.update(worker, status);
        }
        for (const [name, {element}] of cards)
            if (!workers.some((w) => w.name === name)) {
                element.remove();
                cards.delete(name);
            }
        brokers.replaceChildren(...status.brokers.map((b) => make("li", {class: b.role}, make("strong", {}, b.name),
            b.role === "down" ? " is down" : b.role === "leader" ? " is up (leader)" : " is up")));
    }};
}
