// SPDX-License-Identifier: MPL-2.0
// The actions on one or several entries: download, rename, copy, move, delete and restore.
// An action on a selection returns false if the user cancels it.

import {alreadyExists, below, call, hasCode, numbered, parent, query, sentence, shownPath, takeWarnings} from "./api.js";
import {ask, askAndRun, item, make, messageOf, need, showDialog, tell} from "./dom.js";
import {renew} from "./past.js";
import {pickFolder} from "./picker.js";
import {confirmName} from "./twins.js";
import {count, duration} from "./words.js";

/** @typedef {import("./types.js").Entry} Entry */
/** @typedef {import("./types.js").Problem} Problem */

const QUERY_MAX = 24000, PROBLEMS_SHOWN = 200, COPIES_MAX = 100, MANY = 20;
const UNDO_SECONDS = 60; /* a shorter retention leaves no time for a restore */

/** @param {Entry[]} entries */
const describe = (entries) => entries.length === 1 ? `“${entries[0]?.name}”` : count(entries.length, "item");

/** Keeps the bytes of the name, which need not be UTF-8. @param {string} folder @param {Entry} entry */
const placeIn = (folder, {ref}) => `${folder === "/" ? "" : folder}${ref.slice(ref.lastIndexOf("/"))}`;

/** @param {string} ref @param {Set<string>} folders @returns {boolean} */
const isBelowAny = (ref, folders) => ref !== "/" && (folders.has(parent(ref)) || isBelowAny(parent(ref), folders));

/** The results of a search can include both a folder and its contents. @param {Entry[]} entries */
export function outermost(entries) {
    const refs = new Set(entries.map(({ref}) => ref));
    return entries.filter(({ref}) => !isBelowAny(ref, refs));
}

/** @param {string} title @param {Problem[]} problems */
export function showProblems(title, problems) {
    showDialog(title, make("ul", {class: "keys"}, ...problems.slice(0, PROBLEMS_SHOWN).map(({ref, text}) => item(shownPath(ref), [sentence(text)]))),
        problems.length > PROBLEMS_SHOWN ? make("p", {}, `Only the first ${PROBLEMS_SHOWN} are listed.`) : null);
}

/**
 * Runs ACT for each entry, and returns the entries that have succeeded. It lists the failures, or throws that of a single entry.
 * @template {Entry} T @param {T[]} entries @param {string} participle @param {(entry: T, problems: Problem[]) => Promise<unknown>} act
 */
async function runAll(entries, participle, act) {
    /** @type {Problem[]} */
    const problems = [];
    const done = [], warn = (/** @type {Event} */ event) => event.preventDefault();
    addEventListener("beforeunload", warn);
    for (const entry of entries)
        try {
            await act(entry, problems);
            if (done.push(entry) % MANY === 0)
                tell(`${done.length.toLocaleString("en")} of ${count(entries.length, "item")} ${participle}.${done.length < entries.length ? " Keep this tab open." : ""}`);
        } catch (error) {
            problems.push({ref: entry.ref, text: messageOf(error)});
        }
    removeEventListener("beforeunload", warn);
    entries.forEach(({ref}) => renew(ref));
    need("told").replaceChildren(); /* ends the progress */
    if (entries.length === 1 && done.length === 0)
        throw new Error(problems.at(-1)?.text);
    if (problems.length > 0)
        showProblems(`${count(problems.length, "item was", "items were")} not ${participle}`, problems);
    return done;
}

/** @param {string} ref @param {Entry[]} entries a selection below that folder */
export async function downloadZip(ref, entries) {
    const only = entries.map((entry) => entry.ref.split("/").slice(ref.split("/").filter(Boolean).length + 1).join("/")).join("//");
    if (only.length > QUERY_MAX)
        throw new Error("Too many items are selected for one archive. Select fewer, or download the entire folder.");
    make("a", {href: `api/1/archive?format=zip&path=${query(ref)}&only=${only}`, download: true}).click();
}

/** @param {string} from @param {string} to */
async function move(from, to) {
    while (await call("POST", `rename?path=${query(from)}&to=${query(to)}&steps=yes`))
        tell("Moving… Keep this tab open. If the move is interrupted, repeat it to move the rest.");
    renew(from);
    renew(to);
}

/** @param {Entry} entry */
export async function rename(entry) {
    const name = await askAndRun(`Rename “${entry.name}”`, "", "Rename", {
        selected: entry.type === "directory" ? 0 : entry.name.replace(/(\.tar)?\.[^. ]+$/i, "").length,
        fields: {"Name": entry.name}, check: ([text = ""]) => text !== "" && text !== entry.name && !text.includes("/"),
    }, async ([text = ""]) => {
        const to = below(parent(entry.ref), text);
        await confirmName(parent(entry.ref), to, entry.ref);
        await move(entry.ref, to);
        return text;
    });
    if (name)
        tell(`Renamed “${entry.name}” to “${name}”.${takeWarnings()}`, () => move(below(parent(entry.ref), name), entry.ref));
}

/** @param {Entry[]} entries */
export async function moveAll(entries) {
    const folder = await pickFolder(`Move ${describe(entries)}`, "Move", entries);
    if (!folder)
        return false;
    const done = await runAll(entries, "moved", (entry) => move(entry.ref, placeIn(folder, entry)));
    if (done.length > 0)
        tell(`Moved ${describe(done)} to ${shownPath(folder)}.${takeWarnings()}`, () => runAll(done, "moved back", (entry) => move(placeIn(folder, entry), entry.ref)).finally(takeWarnings));
}

/** Runs the first step of a copy. If the name is taken, the copy becomes "name (2).txt". @param {Entry} entry @param {string} folder */
async function startCopy(entry, folder) {
    for (let n = 1; ; n++) {
        const to = numbered(placeIn(folder, entry), n, entry.type === "file");
        const request = `copy?path=${query(entry.ref)}&to=${query(to)}`;
        try {
            return {request, first: await call("POST", request)};
        } catch (error) {
            if (!alreadyExists(error) || n === COPIES_MAX)
                throw error;
        }
    }
}

/** @param {Entry[]} entries */
export async function copyAll(entries) {
    const folder = await pickFolder(`Copy ${describe(entries)}`, "Copy", entries);
    if (!folder)
        return false;
    let copied = 0, omitted = 0, warning = "";
    const lost = new Set();
    tell(`Copying ${describe(entries)}…`);
    const done = await runAll(entries, "copied", async (entry, problems) => {
        const {request, first} = await startCopy(entry, folder);
        for (let step = first; step; step = step.next && await call("POST", `${request}&after=${step.next}`)) {
            problems.push(...step.problems ?? []);
            omitted += step.problems?.length ?? 0;
            copied += step.copied;
            Object.values(step.lost ?? {}).forEach((text) => lost.add(text));
            if (step.modes_lost)
                warning = " The permissions of single files do not apply there, so everyone who can read that folder can read the copies.";
            tell(`Copying… ${count(copied, "item")} so far. Keep this tab open.`);
        }
        renew(placeIn(folder, entry));
    });
    const losses = lost.size > 0 ? ` Not copied: ${[...lost].join(", ")}.` : "";
    tell(done.length > 0 ? `Copied ${describe(done)} to ${shownPath(folder)}${omitted ? `, except for ${count(omitted, "item")}` : ""}.${losses}${takeWarnings() || warning}` : "The copy has failed.");
}

/** Returns the shortest retention in these trees. A tree that has vanished since its selection does not count. @param {string[]} refs */
async function retention(refs) {
    let seconds = Infinity;
    for (const ref of new Set(refs))
        if (seconds >= UNDO_SECONDS)
            seconds = Math.min(seconds, await call("GET", `kept?path=${query(ref)}`).then((kept) => kept.seconds, (error) => refs.length > 1 && hasCode(error, "DFS_ENOENT") ? Infinity : Promise.reject(error)));
    return seconds < Infinity ? seconds : 0;
}

/** Asks unless a single file can be restored. @param {Entry[]} entries @param {number} seconds of retention */
function confirmRemoval(entries, seconds) {
    const kept = seconds >= UNDO_SECONDS, {name = "", type = ""} = entries.length === 1 && entries[0] || {};
    const [noun, field, word] = !name ? ["items", "Confirmation", "delete"] : type === "directory" ? ["folder", "Folder name", name] : ["file"];
    return (kept && noun === "file") || ask(`Delete ${describe(entries)}${noun === "folder" ? " and its contents" : ""}?`,
        kept ? `You can restore ${name ? "it" : "them"} within ${duration(seconds)}.` : `This cannot be undone.${word ? ` Type “${word}” to confirm.` : ""}`,
        `Delete ${noun}`, {danger: true, fields: kept || !field ? {} : {[field]: ""}, check: ([typed]) => kept || typed === word});
}

/** @param {Entry[]} entries */
export async function removeAll(entries) {
    /* The retention of a folder is a lower bound for its entries, and takes only one request. */
    const bound = entries.length > MANY ? await retention(entries.map(({ref}) => parent(ref))).catch(() => 0) : 0;
    const seconds = bound >= UNDO_SECONDS ? bound : await retention(entries.map(({ref}) => ref)).catch((error) => entries.length > 1 ? 0 : Promise.reject(error));
    if (!await confirmRemoval(entries, seconds))
        return false;
    const done = await runAll(entries, "deleted", ({ref, version}) => call("POST", `remove?path=${query(ref)}&version=${version}`)), kept = seconds >= UNDO_SECONDS;
    if (done.length > 0)
        tell(`Deleted ${describe(done)}${done.length === 1 && done[0]?.type === "directory" ? " and its contents" : ""}.${
            kept ? ` You can restore ${done.length > 1 ? "them" : "it"} within ${duration(seconds)}.` : ""}`, kept ? () => restoreAll(done) : undefined);
}

/** A folder goes first, and may bring some of the other entries with it. @param {(Entry & Partial<import("./types.js").Removed>)[]} entries */
export async function restoreAll(entries) {
    const restored = new Set();
    /* Programs delete a folder file by file. A complete restore goes back to the first of these deletions. */
    const done = await runAll([...entries].sort((a, b) => a.ref.length - b.ref.length), "restored", ({name, ref, at, inode, type, snapshot}) =>
        call("POST", at === undefined ? `restore?path=${query(ref)}` : `deleted/restore?path=${query(ref)}&at=${at}&inode=${inode}${type === "directory" && !snapshot ? "&complete=yes" : ""}`)
            .then(() => restored.add(ref), (error) => {
                if (!alreadyExists(error) || !isBelowAny(ref, restored))
                    throw alreadyExists(error) ? new Error(`Cannot restore “${name}”: another item has that name. Rename that item, then select “Show deleted” and restore this one.`) : error;
            }));
    if (done.length > 0)
        tell(`Restored ${describe(done)}.`);
}
