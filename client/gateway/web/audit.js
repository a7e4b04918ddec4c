// SPDX-License-Identifier: MPL-2.0
// The view of the audit log. It holds one page of records at a time, newest first.

import {call, encode} from "./api.js";
import {actionButton, form, make} from "./dom.js";
import {parameter, setParameters} from "./place.js";
import {userTabs} from "./users.js";
import {count} from "./words.js";

/** @typedef {{version: number, time: string, user: string, what: string}} AuditRecord */

const MINUTE_MS = 60000;

/** Every kind of link is stored as "download-link-…". The shown name is a part of that one, so the filter finds it. @param {AuditRecord} record */
const row = ({time, user, what}) => make("tr", {}, make("td", {}, make("time", {datetime: time}, new Date(time).toLocaleString())),
    make("td", {}, user || "(automatic)"), make("td", {}, what.replace(/^(?:key )?download-(link-[0-9a-f]{8} )/, "$1")));

/** @param {HTMLElement} main @returns {Promise<import("./main.js").View>} */
export async function showAudit(main) {
    const text = make("input", {type: "search", value: parameter("text")});
    const from = make("input", {type: "datetime-local", value: parameter("from")}), to = make("input", {type: "datetime-local", value: parameter("to")});
    const body = make("tbody"), position = make("span", {role: "status"});
    const table = make("table", {class: "files audit"}, make("thead", {}, make("tr", {}, ...["Time", "User", "Change"].map((title) => make("th", {scope: "col"}, title)))), body);
    /** The pages up to the current one: the version that each precedes, and the number of newer records. */
    let pages = [{before: "", newer: 0}], next = {before: "", newer: 0}, filter = "", turn = 0;

    /** @param {typeof pages} wanted @param {string} query */
    const go = async (wanted, query) => {
        const mine = ++turn, {before = "", newer = 0} = wanted.at(-1) ?? {};
        /** @type {{records: AuditRecord[], older: number}} */
        const {records, older} = await call("GET", `audit?before=${before}${query}`);
        if (mine !== turn)
            return;
        [pages, filter, next] = [wanted, query, {before: String(records.at(-1)?.version), newer: newer + records.length}];
        setParameters({pages: pages.slice(1).map((page) => `${page.before}-${page.newer}`).join("_")});
        body.replaceChildren(...records.map(row));
        table.hidden = records.length === 0;
        position.textContent = table.hidden ? "No records match." : `${(newer + 1).toLocaleString("en")}–${next.newer.toLocaleString("en")} of ${count(next.newer + older, "record")}`;
        back.disabled = newer === 0;
        forward.disabled = older === 0;
        scrollTo(0, 0);
    };
    /** @type {HTMLButtonElement} */
    const back = actionButton("Newer", () => go(pages.slice(0, -1), filter));
    /** @type {HTMLButtonElement} */
    const forward = actionButton("Older", () => go([...pages, next], filter));
    const apply = async (wanted = pages.slice(0, 1)) => {
        if (to.value && from.value > to.value)
            throw new Error("The time in “From” is later than the time in “To”.");
        setParameters({text: text.value, from: from.value, to: to.value});
        await go(wanted, `&text=${encode(text.value.trim().normalize("NFC"))}&since=${from.value && Date.parse(from.value)}&until=${to.value && Date.parse(to.value) + MINUTE_MS}`);
    };
    const filters = form("Filter", apply, make("label", {}, "User or text", text), make("label", {}, "From", from), make("label", {}, "To", to));
    filters.className = "filters";
    await apply([...pages, ...[...parameter("pages").matchAll(/(\d+)-(\d+)/g)].map(([, before = "", newer]) => ({before, newer: Number(newer)}))]);
    main.replaceChildren(...userTabs("Audit log"), make("p", {class: "note"}, "The audit log has the logins and the administrative changes of the last year."),
        filters, table, make("nav", {class: "pager", "aria-label": "Pages"}, position, back, forward));
    return {};
}
