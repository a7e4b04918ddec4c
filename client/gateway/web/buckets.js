// SPDX-License-Identifier: MPL-2.0
// The settings of a bucket, and the dialog for the versions of a file or folder in it.

import {call, lastName, query} from "./api.js";
import {actionButton, ask, item, make, showDialog} from "./dom.js";
import {renew} from "./past.js";
import {count, size} from "./words.js";

/**
 * @typedef {{id: string, enabled: boolean, prefix: string, tags: {key: string, value: string}[],
 *   larger_than: number | null, smaller_than: number | null, expire_days: number | null,
 *   expire_date: string | null, expire_markers: boolean, noncurrent_days: number | null,
 *   keep_noncurrent: number | null, abort_upload_days: number | null}} Rule
 * @typedef {{path: string, versioning: string, object_lock: boolean, rules: Rule[], versions: number, version_bytes: number,
 *   default_retention: {mode: string, days: number | null, years: number | null} | null}} Bucket
 * @typedef {{mode: string, until: string | null, legal_hold: boolean}} Lock
 * @typedef {{key: string, ref: string, version_id: string, id_ref: string, latest: boolean, delete_marker: boolean,
 *   size: number, written: string, lock: Lock | null}} Version
 */

/** @param {string} time */
const shown = (time) => new Date(time).toLocaleString();

/** @param {Rule} rule */
const ruleItem = (rule) => item(rule.id || "Unnamed rule", [
    !rule.enabled && "Disabled",
    rule.prefix !== "" && `Keys that begin with “${rule.prefix}”`,
    ...rule.tags.map(({key, value}) => `Tag ${key}=${value}`),
    rule.larger_than !== null && `Larger than ${size(rule.larger_than)}`,
    rule.smaller_than !== null && `Smaller than ${size(rule.smaller_than)}`,
    rule.expire_days !== null && `Deletes files after ${count(rule.expire_days, "day")}`,
    rule.expire_date !== null && `Deletes files from ${shown(rule.expire_date)}`,
    rule.noncurrent_days !== null && `Deletes noncurrent versions after ${count(rule.noncurrent_days, "day")}`,
    rule.keep_noncurrent !== null && `Keeps the newest ${rule.keep_noncurrent}`,
    rule.expire_markers && "Deletes markers that hide no version",
    rule.abort_upload_days !== null && `Aborts multipart uploads after ${count(rule.abort_upload_days, "day")}`]);

/** @param {Bucket} bucket */
function showSettings({path, versioning, object_lock: lock, default_retention: retention, rules, versions, version_bytes: bytes}) {
    const period = retention && (retention.years ? count(retention.years, "year") : count(retention.days ?? 0, "day"));
    showDialog(`Settings of the bucket ${path}`,
        make("p", {}, `Versioning is ${versioning}.`, versioning === "off" ? null
            : ` The bucket has ${count(versions, "noncurrent version")} with ${size(bytes)}.`),
        make("p", {}, `Object lock is ${lock ? "enabled" : "off"}.`,
            retention && ` New versions are locked in ${retention.mode} mode for ${period}.`),
        make("h3", {}, "Lifecycle rules"),
        rules.length ? make("ul", {class: "keys"}, ...rules.map(ruleItem)) : make("p", {class: "note"}, "The bucket has no rules."),
        make("p", {class: "note"}, "These settings cannot be changed in the browser."));
}

/** Summarizes the settings above a listing. @param {Bucket} bucket */
export function bucketNote(bucket) {
    const facts = [bucket.versioning !== "off" && `Versioning ${bucket.versioning}`, bucket.object_lock && "Object lock",
        bucket.rules.length > 0 && count(bucket.rules.length, "lifecycle rule")].filter(Boolean);
    return make("p", {class: "note bucket"}, facts.join(" · "), " ",
        make("button", {type: "button", onclick: () => showSettings(bucket)}, "Bucket settings"));
}

/** @param {Version} version @param {boolean} named the list has several keys @param {(() => Promise<void>) | null} remove */
function versionItem(version, named, remove) {
    const {lock, delete_marker: marker} = version;
    return item(named ? version.key : shown(version.written), [
        named && shown(version.written),
        marker ? "Delete marker" : size(version.size),
        version.latest && !marker && "Current version",
        lock?.until ? `Locked in ${lock.mode} mode until ${shown(lock.until)}` : null,
        lock?.legal_hold ? "Legal hold" : null,
        `ID ${version.version_id}`],
    marker ? null : make("a", {href: `api/1/version?path=${query(version.ref)}&id=${version.id_ref}`, download: true}, "Download"),
    remove && actionButton("Delete", remove, "danger"));
}

/** Lists the versions at and below a path. @param {{name: string, ref: string}} entry @param {boolean} deletes */
export async function showBucketVersions({name, ref}, deletes) {
    const content = make("div"), problem = make("p", {class: "problem", role: "alert"});
    /** @param {Version} version */
    const remove = async (version) => {
        const what = version.delete_marker ? "delete marker" : "version";
        if (!await ask(`Delete this ${what} of “${lastName(version.ref)}”?`,
            `This cannot be undone.${version.latest ? " The next older version becomes the current one." : ""}`, `Delete ${what}`, {danger: true}))
            return;
        try {
            await call("DELETE", `version?path=${query(version.ref)}&id=${version.id_ref}`);
            renew(version.ref);
            await reload();
            problem.textContent = "";
        } catch (error) {
            problem.textContent = error instanceof Error ? error.message : String(error);
        }
    };
    const reload = async () => {
        /** @type {{versions: Version[], more: boolean}} */
        const {versions, more} = await call("GET", `versions?path=${query(ref)}`);
        const named = versions.some((version) => version.ref !== ref);
        content.replaceChildren(make("ul", {class: "keys"}, ...versions.map((v) => versionItem(v, named, deletes ? () => remove(v) : null))),
            make("p", {class: "note"}, more ? `Only the first ${count(versions.length, "version")} are shown.` : versions.length ? "" : "There are no versions."));
    };
    await reload();
    showDialog(`Versions of “${name}”`, problem, content);
}
