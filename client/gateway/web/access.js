// SPDX-License-Identifier: MPL-2.0
// The view of keys: which programs may come in by S3, and the lines that let them.

import {call, encode, names, shownPath} from "./api.js";
import {actionButton, ask, askAndRun, complain, copyable, filteredList, make} from "./dom.js";
import {icon} from "./icons.js";
import {linksBelow} from "./links.js";
import {allows, loadMe, me} from "./me.js";
import {LINK_NAME} from "./words.js";

/** @typedef {import("./types.js").Key} Key */

/** Asks for all of it as it stands in a shell or a file. @param {string} endpoint @param {Key} key @returns {[string, string][]} */
const recipes = (endpoint, key) => [
    ["Settings for any S3 client", `endpoint           ${endpoint}
access key id      ${key.id}
secret access key  ${key.secret}
region             us-east-1
addressing         path style`],
    ["rclone", `rclone config create dfs s3 provider=Other endpoint=${endpoint} access_key_id=${key.id} secret_access_key=${key.secret}
rclone ls dfs:`],
    ["AWS CLI", `export AWS_ACCESS_KEY_ID=${key.id} AWS_SECRET_ACCESS_KEY=${key.secret}
aws --endpoint-url ${endpoint} --region us-east-1 s3 ls`],
    ["restic", `export AWS_ACCESS_KEY_ID=${key.id} AWS_SECRET_ACCESS_KEY=${key.secret}
restic -r s3:${endpoint}/backups init`],
];

/** @type {Record<string, string>} */
const PERMISSIONS = {read: "Read-only", add: "Read and add", write: "Read and write", manage: "Read, write and share", upload: "Upload only"};

/** @param {Key} key */
const describeGrants = (key) => key.grants.map(({permission, dir, prefix, s3}) => s3 ??
    `${PERMISSIONS[permission] ?? permission} · ${prefix ? `${dir}//${prefix}` : dir === "/" ? "All folders" : dir}`).join("; ");

/** The name of a key allows fewer characters than that of its owner. @param {string} owner @param {number} n */
function suggestName(owner, n) {
    const words = owner.normalize("NFD").replace(/\p{M}/gu, "").match(/[A-Za-z0-9][\w.-]*/g) ?? [];
    return `${words.join("-").slice(0, 50) || "access"}-key-${n}`;
}

/** @param {string | null} time */
function expiry(time) {
    return time ? ` · ${new Date(time) < new Date() ? "Expired" : "Expires"} ${new Date(time).toLocaleString()}` : "";
}

/** @param {Key} key @param {string} endpoint */
function showSecret(key, endpoint) {
    return make("section", {class: "card secret"}, make("h2", {}, `Access key “${key.name}” created`),
        make("p", {}, "Copy the secret access key now. It will not be shown again."),
        ...recipes(endpoint, key).map(([title, text], i) =>
            make("details", {open: i === 0}, make("summary", {}, title), copyable(text))));
}

/** @param {string[]} values @returns {Promise<Key>} */
async function createKey(values) {
    const [name = "", dir = "", read = "", upload = ""] = values.map(encode), {right} = await names("list", dir, "&limit=1");
    const more = encode((values[4] ?? "").trim().replace(/[,;]?\s+(?=[a-z,]+:\/)/g, "\n")), everywhere = values[1] === "/";
    if (read && upload)
        throw new Error("Select either “Read-only” or “Upload only”.");
    if (!everywhere && !allows(right, read ? "read" : "add"))
        throw new Error(right === "read" ? "You can only read that folder. Select “Read-only”, or enter another folder."
            : "In “Limit access to folder”, enter a folder that is shared with you.");
    return call("POST", `keys?name=${name}&dir=${dir}&may=${read ? "read" : upload ? "upload" : right === "add" ? "add" : "write"}&more=${more}`);
}

/** @param {HTMLElement} main @returns {Promise<import("./main.js").View>} */
export async function showAccess(main) {
    const fresh = make("div", {"aria-live": "polite"}), list = filteredList("access keys");
    let endpoint = "", suggestion = "";
    await loadMe();
    const shared = me.admin || !me.shared ? [{ref: "/", right: "write"}] : me.shared;
    const home = shared.find(({right}) => allows(right, "write")) ?? shared[0];

    /** @param {Key} key */
    const remove = async (key) => {
        const answer = await ask(`Delete access key “${key.name}”?`, "Applications that use this key lose access within a second.", "Delete key", {danger: true});
        if (!answer)
            return;
        await call("DELETE", `keys?name=${encodeURIComponent(key.name)}`);
        await reload();
    };
    const reload = async () => {
        const {keys: all, port} = await call("GET", "keys"), links = new Set((await linksBelow("/")).public_grants.map(({name}) => name));
        /* The name alone does not make a key a link, so it hides only a key that has expired. */
        const keys = all.filter((/** @type {Key} */ {name, expires}) => !links.has(name) && !(LINK_NAME.test(name) && expires && new Date(expires) < new Date()));
        endpoint = me.s3_url ?? `${location.protocol}//${location.hostname}:${port}`;
        list.show(keys.map((/** @type {Key} */ key) => ({name: key.name, text: `${key.owner} ${key.id} ${describeGrants(key)}`, row: () => make("li", {class: "card"}, icon("key"),
            make("div", {}, make("strong", {}, key.name),
                make("p", {class: "note"}, `${me.admin && key.owner ? `Owner: ${key.owner} · ` : ""}${describeGrants(key)} · ${key.id}${expiry(key.expires)}`)),
            make("button", {type: "button", class: "danger", onclick: () => {
                remove(key).catch(complain);
            }}, "Delete"))})));
        for (let n = keys.length + 1; !suggestion || keys.some((/** @type {Key} */ key) => key.name === suggestion); n++)
            suggestion = suggestName(me.name, n);
    };
    const add = async () => {
        const key = await askAndRun("Create access key", "Use a separate key for each application, so that you can revoke one without affecting the others.", "Create", {
            fields: {"Name": suggestion, "Limit access to folder": shownPath(home?.ref ?? "/"), "Read-only": home?.right === "read",
                "Upload only": false, "More folders, such as read:/photos upload:/inbox": ""},
            check: ([name = "", dir = ""]) => name.trim() !== "" && dir.startsWith("/"),
        }, createKey);
        if (!key)
            return;
        await reload();
        fresh.replaceChildren(showSecret(key, endpoint));
    };
    await reload();
    main.replaceChildren(make("h1", {}, "Access keys"),
        make("p", {class: "note"}, "S3 clients, such as rclone and backup tools, authenticate with an access key. They see the subfolders of the key's folder as buckets."),
        make("p", {}, !home ? "You can create a key as soon as a folder is shared with you." : actionButton("Create access key", add, "main")), fresh, list.element);
    return {};
}
