// SPDX-License-Identifier: MPL-2.0
// The dialogs for the access to a file or folder, and for quotas.

import {call, encode, query, shownPath, takeWarnings} from "./api.js";
import {actionButton, item, make, showDialog, suggest} from "./dom.js";
import {linkItem, linkTitle, mayRevoke, sharingChanged} from "./links.js";
import {PERMISSIONS, loadMe} from "./me.js";
import {renew} from "./past.js";
import {quotaLine} from "./quotas.js";
import {size} from "./words.js";

/** @typedef {{who: string, right: string, inherited_from: string | null}} Share */
/** @typedef {{shares: Share[], private: boolean, public: boolean, public_grants: PublicGrant[], may_manage: boolean, bytes: number, quota_bytes: number, quotas: import("./quotas.js").Quota[]}} Settings */
/** @typedef {import("./links.js").Grant} PublicGrant */
/** @typedef {{name: string, label: string, actions: string[], deletes_contents?: boolean, reasons: {allows: boolean, text: string}[]}} Holder */
/** @typedef {(route: string, parameters: string, method?: string, path?: string) => Promise<void>} Change */

/** The actions on a folder concern either its contents or the folder itself. @type {Record<string, string>} */
const FOLDER_ACTIONS = {read: "read its contents", add: "add items", change: "change its attributes", empty: "change and delete its contents", delete: "delete the folder itself", manage: "share it"};

/** Older brokers do not report the contents separately. They follow the permission that changes the folder. @param {Holder} holder */
const folderActions = ({actions, deletes_contents: empties = actions.includes("change")}) => Object.entries(FOLDER_ACTIONS)
    .filter(([action]) => action === "empty" ? empties : actions.includes(action) && !(action === "change" && empties)).map(([, text]) => text);

/** Returns a row of inputs that the Enter key submits. @param {() => void} submit @param {...(HTMLElement | null)} controls */
const inlineForm = (submit, ...controls) => make("form", {class: "inline", onsubmit(event) {
    event.preventDefault();
    submit();
}}, ...controls);

/** @param {Settings} settings @param {Change} change @param {string[]} names of the users and groups */
function permissions(settings, change, names) {
    const list = settings.shares.length === 0 && !settings.public ? make("p", {class: "note"}, "This folder is not shared.")
        : make("ul", {class: "keys"}, settings.public ? item("Anonymous S3 clients", ["As the bucket policy allows"],
            settings.may_manage ? actionButton("End public access", () => change("public", "", "DELETE")) : null) : null, ...settings.shares.sort((a, b) => a.who.localeCompare(b.who, undefined, {numeric: true})).map(({who, right, inherited_from: from}) =>
            item(who, [PERMISSIONS[right] ?? right, from && `Inherited from ${from}`],
                settings.may_manage && !from ? actionButton("Revoke", () => change("share", `who=${encode(who)}&right=nothing`)) : null)));
    if (!settings.may_manage)
        return [list];
    const who = make("input", {"aria-label": "User or group", placeholder: "User, group or everyone", required: true});
    const right = make("select", {"aria-label": "Permission"}, ...Object.entries(PERMISSIONS).map(([value, text]) => make("option", {value}, text)));
    return [list,
        inlineForm(() => change("share", `who=${encode(who.value.trim())}&right=${right.value}`), who, suggest(who, ["everyone", ...names]), right, make("button", {}, "Share")),
        make("label", {class: "checkbox"}, "Private: inherit no permissions",
            make("input", {type: "checkbox", checked: settings.private, onchange: () => change("share", `private=${!settings.private}`)}))];
}

/** @param {Settings} settings @param {Change} change @param {() => Promise<void>} reload */
function publicGrants({public_grants: grants}, change, reload) {
    return grants.length === 0 ? [] : [make("section", {}, make("h3", {}, "Links and public access"),
        make("ul", {class: "keys items"}, ...grants.map((grant) => grant.name ? linkItem(grant, shownPath(grant.ref), reload)
            : item("Public through S3", [grant.path, `Created by ${grant.by}`, grant.suspended && "Suspended"],
                mayRevoke(grant) ? actionButton("End public access", () => change("public", "link=", "DELETE", query(grant.ref))) : null))))];
}

/** A failure, as with older brokers, takes the place of the list. @param {string} ref @param {boolean} isFolder @param {PublicGrant[]} grants */
async function holders(ref, isFolder, grants) {
    /** @type {{access: Holder[], notes: string[]}} */
    const {access, notes} = await call("GET", `who?path=${query(ref)}`).catch((error) => ({access: [], notes: [`The list is unavailable: ${error.message}`]}));
    return make("section", {}, make("h3", {}, "Who has access"),
        make("ul", {class: "keys"}, ...access.map((holder) =>
            item(grants.filter((grant) => grant.name === holder.name).map((grant) => `${linkTitle(grant)} from ${grant.by}`)[0] ?? holder.label,
                [`Can ${(isFolder ? folderActions(holder) : holder.actions).join(", ")}`, ...holder.reasons.filter(({allows}) => allows).map(({text}) => text)]))),
        ...notes.map((note) => make("p", {class: "note"}, note)));
}

/** @param {Settings} settings @param {Change} change @param {boolean} editable */
function quota({bytes, quota_bytes: limit, quotas}, change, editable) {
    const input = make("input", {"aria-label": "New quota", placeholder: "Size, such as 500 GB", required: true});
    return make("section", {}, make("h3", {}, "Quota"),
        make("p", {}, `This folder uses ${size(bytes)}${quotas.some((q) => q.quota_bytes) ? "" : ", and has no size limit"}.`), ...quotas.map(quotaLine),
        editable ? inlineForm(() => change("quota", `size=${encode(input.value.trim())}`), input, make("button", {}, "Set quota"),
            limit ? actionButton("Remove quota", () => change("quota", "size=none")) : null) : null);
}

/** @param {{name: string, ref: string, type: string}} entry @param {boolean} managesParent only then may the user set the quota */
export async function showSharing({name, ref, type}, managesParent) {
    const isFolder = type === "directory";
    const content = make("div"), problem = make("p", {class: "problem", role: "alert"});
    /** @type {Change} */
    const change = async (route, parameters, method = "POST", path = query(ref)) => {
        try {
            await call(method, `${route}?path=${path}&${parameters}`);
            renew(ref); /* for its mark */
            await reload();
            problem.textContent = takeWarnings();
        } catch (error) { /* the dialog would cover a message on the page */
            problem.textContent = error instanceof Error ? error.message : String(error);
            for (const box of content.querySelectorAll("input"))
                box.checked = box.defaultChecked;
        }
    };
    const reload = async () => {
        const [settings] = await Promise.all([call("GET", `folder?path=${query(ref)}`), loadMe()]);
        const {names} = isFolder && settings.may_manage ? await call("GET", `names?path=${query(ref)}`).catch(() => ({names: []})) : {names: []};
        content.replaceChildren(...isFolder ? [...permissions(settings, change, names), quota(settings, change, managesParent)] : [],
            ...publicGrants(settings, change, reload), await holders(ref, isFolder, settings.public_grants));
        sharingChanged();
    };
    await reload();
    showDialog(`${isFolder ? "Sharing and quota" : "Sharing"} of “${name}”`, content, problem);
}
