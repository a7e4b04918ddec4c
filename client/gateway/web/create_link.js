// SPDX-License-Identifier: MPL-2.0
// The dialogs that create links for people without an account.

import {call, encode, query} from "./api.js";
import {askAndRun, copyable, make, showDialog} from "./dom.js";
import {publicLink} from "./me.js";
import {count, size} from "./words.js";

/** @typedef {"file" | "folder" | "upload"} Kind */
/** @typedef {{kind: Kind, password: boolean, max_bytes: number, max_files: number, bytes: number, files: number}} Terms */

const KINDS = {
    file: {title: "Download link", allows: "download the file, including its later versions", place: "“Who has access” in the menu of the file"},
    folder: {title: "Folder link", allows: "browse the folder and download its files, including later ones. Private subfolders stay hidden. Where modes are enforced, so does everything whose mode excludes others", place: "“Sharing and quota” in the menu of the folder"},
    upload: {title: "Upload link", allows: "add files to the folder, but cannot see or replace any. The new files belong to you", place: "“Sharing and quota” in the menu of the folder"},
};

/** Returns the facts of a link for a list. @param {Terms | undefined} terms @returns {(string | false)[]} */
export const describeTerms = (terms) => !terms ? [] : [KINDS[terms.kind]?.title ?? "Link", terms.password && "With a password",
    terms.kind === "upload" && `Received ${size(terms.bytes)} of ${size(terms.max_bytes)}, and ${terms.files.toLocaleString("en")} of ${count(terms.max_files, "file")}`];

/** @param {{name: string, ref: string}} entry @param {Kind} kind */
export async function createLink({name, ref}, kind) {
    const {title, allows, place} = KINDS[kind], heading = `${title} for “${name}”`;
    /** @type {Record<string, string>} */
    const limits = kind === "upload" ? {"Total size limit (such as 500 MiB)": "1 GiB", "Maximum number of files": "1000"} : {};
    let locked = false;
    const link = await askAndRun(heading, `Anyone who has the link and can reach this gateway can ${allows}.`, "Create link",
        {fields: {"Expires after (such as 12h or 4w)": "7d", "Password (optional, at least 10 characters)": "", ...limits}},
        ([lifetime = "", password = "", bytes = "", files = ""]) => {
            locked = password !== "";
            return call("POST", `link?path=${query(ref)}&kind=${kind}&for=${encode(lifetime.trim())}&size=${encode(bytes.trim())}&files=${encode(files.trim())}`,
                locked ? JSON.stringify({password: password.normalize("NFC")}) : undefined);
        });
    /* During an upgrade, the request can reach an older gateway, which ignores the password. */
    if (link && locked && !link.url.startsWith("link.html")) {
        await call("DELETE", `keys?name=${encode(link.key)}`);
        throw new Error("This gateway cannot protect a link with a password yet. No link was created.");
    }
    if (link)
        showDialog(heading, copyable(publicLink(link.url)), locked ? make("p", {}, "Send the password separately. It cannot be shown again.") : null,
            make("p", {}, `The link expires on ${new Date(link.expires).toLocaleString()}. To revoke it earlier, choose ${place}.`));
}
