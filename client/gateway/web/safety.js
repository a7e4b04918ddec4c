// SPDX-License-Identifier: MPL-2.0
// Displays the state and the conditions that the gateway reports, at the top of every page.

import {make, need, update} from "./dom.js";
import {me} from "./me.js";
import {count, moment} from "./words.js";

/** @typedef {import("./types.js").Condition} Condition */

/** @type {Record<string, string>} */
const titles = {OK: "Healthy", WARNING: "Warning", CRITICAL: "Critical"};
const banner = need("safety");
const headline = make("span", {role: "status"}), conditions = make("ul", {class: "conditions"}), paths = make("ul");
const affected = make("details", {}, make("summary", {}, "Show affected files"), paths);
const details = make("details", {}, make("summary", {}, "Details"), conditions, affected);

/** @param {boolean} open */
export function expandHealth(open) {
    details.open = open;
}

/** @param {Condition} condition */
function item({code, severity, since, text, remedy, muted_until: muted}) {
    return make("li", {"data-code": code, class: muted ? "muted" : false},
        make("p", {}, make("strong", {}, code), ` ${severity}`, since ? ` since ${moment(new Date(since))}` : null,
            muted ? `, muted until ${moment(new Date(muted))}` : null, `: ${text}`),
        me.name && !me.admin ? null : make("p", {class: "remedy"}, `Remedy: ${remedy}`));
}

/** @param {string} state @param {string} text @param {Condition[]} list @param {string[]} files */
function show(state, text, list, files) {
    if (!headline.isConnected)
        banner.append(headline, details);
    banner.dataset.state = state;
    update(headline, [make("span", {}, `${titles[state] ?? "Unknown"}: ${text}`)]);
    update(conditions, list.map(item));
    update(paths, files.map((file) => make("li", {}, file)));
    affected.hidden = files.length === 0;
    details.hidden = list.length + files.length === 0;
}

/** @param {import("./types.js").Health} health @param {string[]} files the unreadable files */
export function showHealth({state, conditions: list}, files) {
    const muted = list.filter((condition) => condition.muted_until).length;
    const faults = list.filter((condition) => condition.severity !== "ok").length;
    const problems = faults > muted ? count(faults - muted, "problem") : "no problems";
    show(state, `${problems}${muted > 0 ? `, apart from ${muted} muted` : ""}.`, list, files);
}

/** Shows that the page has no current status. @param {string} reason */
export function showUnknown(reason) {
    show("UNKNOWN", reason, [], []);
}
