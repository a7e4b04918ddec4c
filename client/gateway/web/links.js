// SPDX-License-Identifier: MPL-2.0
// The links for people without an account: the dialogs that create them, and their page.

import {call, encode, hasCode, lastName, parent, query, shownPath} from "./api.js";
import {actionButton, ask, askAndRun, copyable, filteredList, item, make, showDialog} from "./dom.js";
import {loadMe, me, publicLink, rightAt} from "./me.js";
import {count, duration, size} from "./words.js";

/** @typedef {"file" | "folder" | "upload"} Kind */
/** @typedef {{kind: Kind, password: boolean, max_bytes: number, max_files: number, bytes: number, files: number}} Terms */
/** A link, or without a name a public ACL. @typedef {{name: string | null, path: string, ref: string, directory: boolean, by: string, expires: string | null, suspended: boolean, terms?: Terms}} Grant */

const KINDS = {
    file: {title: "Download link", can: "download the file", details: ", including its later versions"},
    folder: {title: "Folder link", can: "browse the folder and download its files", details: ", including later ones. Private subfolders stay hidden. Where modes are enforced, so does everything whose mode excludes others"},
    upload: {title: "Upload link", can: "add files to the folder, but not see or replace any", details: ". The new files belong to you"},
};
const DAY = 86400, LIFETIMES = new Map([[3600, "1 hour"], [DAY, "1 day"], [7 * DAY, "1 week"], [14 * DAY, "2 weeks"], [30 * DAY, "30 days"], [90 * DAY, "90 days"], [365 * DAY, "1 year"]]);

/** @param {string} ref @returns {Promise<{public_grants: Grant[], public_grants_partial?: boolean}>} */
export const linksBelow = (ref) => call("GET", `links?path=${query(ref)}&passive=yes`);
/** Makes the open folder renew its marks. */
export const sharingChanged = () => document.dispatchEvent(new Event("shared"));
/** @param {string} time */
const shownTime = (time) => new Date(time).toLocaleString([], {dateStyle: "medium", timeStyle: "short"});
/** @param {Grant} grant */
export const linkTitle = ({terms}) => KINDS[terms?.kind ?? "file"]?.title ?? "Link";
/** @param {Grant} grant */
export const mayRevoke = ({by, ref}) => by === me.name || rightAt(ref) === "manage";

/** @param {Grant} grant @param {Node | string} title @param {() => Promise<unknown>} revoked */
export function linkItem(grant, title, revoked) {
    const {name, ref, by, expires, suspended, terms} = grant, kind = KINDS[terms?.kind ?? "file"];
    const isOld = grant.directory && !terms; /* only its address names the file */
    /** @type {HTMLButtonElement} */
    const copy = actionButton("Copy", async () => {
        const url = await call("GET", `link?name=${name}`).then((link) => publicLink(link.url),
            (error) => Promise.reject(hasCode(error, "DFS_ENOENT") ? new Error("This link has expired or was revoked, or its item is deleted.") : error));
        if (await navigator.clipboard?.writeText(url).then(() => true, () => false))
            copy.textContent = "Copied";
        else /* the page has no secure context, or no permission */
            showDialog(`${linkTitle(grant)} for “${lastName(ref)}”`, copyable(url));
    });
    const revoke = async () => {
        if (await ask(`Revoke the link to “${lastName(ref)}”?`, "The link stops working at once. This cannot be undone.", "Revoke link", {danger: true}))
            await call("DELETE", `public?path=${query(ref)}&link=${name}`).then(revoked);
    };
    return item(title, [`${linkTitle(grant)}${isOld ? " for one file in this folder" : ""}`,
        suspended ? "Suspended: its item is deleted, or its creator has no access" : kind ? `Visitors can ${kind.can}` : null, terms?.password ? "With a password" : null,
        terms?.kind === "upload" && `Received ${size(terms.bytes)} of ${size(terms.max_bytes)}, and ${terms.files.toLocaleString("en")} of ${count(terms.max_files, "file")}`,
        by !== me.name && `Created by ${by}`, expires && `Expires on ${shownTime(expires)}`],
    by === me.name && !isOld && !suspended ? copy : null, mayRevoke(grant) ? actionButton("Revoke", revoke, "danger") : null);
}

/** @param {HTMLElement} main @returns {Promise<import("./main.js").View>} */
export async function showLinks(main) {
    const list = filteredList("links"), note = make("p", {class: "note"});
    const reload = async () => {
        const [{public_grants: grants, public_grants_partial: partial}] = await Promise.all([linksBelow("/"), loadMe()]);
        note.textContent = partial ? "Until an administrator upgrades the cluster, the links are under “Access keys”."
            : "A link works without an account. To create one, select “Share a link” or “Request files” in the menu of a file or folder.";
        list.show(grants.filter(({name}) => name).map((grant) => ({name: shownPath(grant.ref), text: `${linkTitle(grant)} ${grant.by} ${grant.name}`,
            row: () => linkItem(grant, make("a", {href: `#/files${grant.directory ? grant.ref : parent(grant.ref)}`}, shownPath(grant.ref)), reload)})));
    };
    await reload();
    main.replaceChildren(make("h1", {}, "Links"), note, list.element);
    return {};
}

/** @param {{name: string, ref: string}} entry @param {Kind} kind */
export async function createLink({name, ref}, kind) {
    const {title, can, details} = KINDS[kind], heading = `${title} for “${name}”`;
    await loadMe();
    const longest = me.link_lifetime_seconds ?? 365 * DAY;
    const lifetimes = make("select", {}, ...[...LIFETIMES.keys()].filter((seconds) => seconds < longest).concat(longest).map((seconds) =>
        make("option", {value: `${seconds}s`, selected: seconds === Math.min(7 * DAY, longest)}, LIFETIMES.get(seconds) ?? duration(seconds))));
    /** @type {Record<string, string>} */
    const limits = kind === "upload" ? {"Total size limit (such as 500 MiB)": "1 GiB", "Maximum number of files": "1000"} : {};
    let locked = false;
    const link = await askAndRun(heading, `Anyone who has the link and can reach this gateway can ${can}${details}.`, "Create link",
        {fields: {"Expires after": lifetimes, "Password (optional, at least 10 characters)": "", ...limits}},
        ([lifetime = "", password = "", bytes = "", files = ""]) => {
            locked = password !== "";
            return call("POST", `link?path=${query(ref)}&kind=${kind}&for=${lifetime}&size=${encode(bytes.trim())}&files=${encode(files.trim())}`,
                locked ? JSON.stringify({password: password.normalize("NFC")}) : undefined);
        });
    /* During an upgrade, the request can reach an older gateway, which ignores the password. */
    if (link && locked && !link.url.startsWith("link.html")) {
        await call("DELETE", `keys?name=${encode(link.key)}`);
        throw new Error("This gateway cannot protect a link with a password yet. No link was created.");
    }
    if (!link)
        return;
    sharingChanged();
    showDialog(heading, copyable(publicLink(link.url)), locked ? make("p", {}, "Send the password separately. It cannot be shown again.") : null,
        make("p", {}, `The link expires on ${shownTime(link.expires)}. You can copy it again or revoke it on the page “Links”.`));
}
