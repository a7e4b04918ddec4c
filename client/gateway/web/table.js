// SPDX-License-Identifier: MPL-2.0
// The list of files in every view. It loads and sorts all entries, but has rows only for those near
// the screen. The style sheet gives all rows of a list the same height.

import {lastName, query} from "./api.js";
import {make} from "./dom.js";
import {entryIcon, icon} from "./icons.js";
import {parameter, setParameters} from "./place.js";
import {count, moment, size} from "./words.js";

/** @typedef {import("./types.js").Entry} Entry */
/** @typedef {import("./listing.js").Source} Source */

const LOADED_MAX = 500000, REDRAW_MS = 500, PICTURE_MAX = 8 << 20;
const MARGIN = 30; /* the least number of rows beyond each edge of the screen */
const HEIGHT_MAX = 8e6; /* browsers limit the height of a page, so a longer list scrolls faster */
const collator = new Intl.Collator(undefined, {numeric: true});
/** The column, after a "-" for the descending order. The next folder inherits it. */
let order = "name";

/** @param {Entry} entry */
const timeOf = ({removed, mtime}) => (removed === undefined ? mtime : removed) ?? "";

/** @param {Entry} a @param {Entry} b */
function compare(a, b) {
    if ((a.type === "directory") !== (b.type === "directory"))
        return a.type === "directory" ? -1 : 1;
    const by = order.endsWith("size") ? (a.below ?? a.size) - (b.below ?? b.size)
        : order.endsWith("time") ? Number(timeOf(a) > timeOf(b)) - Number(timeOf(a) < timeOf(b)) : 0;
    return (by || collator.compare(a.name, b.name) || collator.compare(a.ref, b.ref)) * (order[0] === "-" ? -1 : 1);
}

/** Returns the links to a folder and its ancestors. @param {string} ref @param {string} [base] @param {string} [title] of the root */
export function trail(ref, base = "#/files", title = "All files") {
    const parts = ref.split("/").filter(Boolean);
    return make("nav", {class: "trail", "aria-label": "Breadcrumb"}, make("h1", {class: "unseen"}, lastName(ref) || title),
        make("a", {href: `${base}/`}, title), ...parts.flatMap((part, i) => [make("span", {"aria-hidden": "true"}, "/"),
            make("a", {href: `${base}/${parts.slice(0, i + 1).join("/")}`, "aria-current": i === parts.length - 1 && "page"}, lastName(part))]));
}

/** The browser loads the complete file, and scales it. A page reuses the image of an equal address, so that has the version. @param {Entry} entry */
function picture(entry) {
    /** @type {HTMLImageElement} */
    const image = make("img", {class: "icon", alt: "", loading: "lazy", decoding: "async", src: `api/1/preview?path=${query(entry.ref)}&passive=yes&v=${entry.version}`, onerror: () => image.replaceWith(entryIcon(entry))});
    return image;
}

/** @param {Entry & {removed_later?: boolean}} entry @param {HTMLElement} link
 * @param {{box?: HTMLElement, pictured?: boolean, lines?: HTMLElement[], marks?: (HTMLElement | null)[], controls?: (HTMLElement | null)[]}} [parts] */
export function entryRow(entry, link, {box, pictured, lines = [], marks = [], controls = []} = {}) {
    const time = timeOf(entry), when = time && `${entry.removed_later ? "after " : ""}${moment(new Date(time))}`;
    const bytes = entry.type === "directory" ? entry.below : entry.size, amount = bytes === undefined ? "" : size(bytes);
    link.title = entry.name;
    return make("tr", {class: entry.type},
        make("td", {class: "name"}, make("div", {}, box, pictured && entry.media_type?.startsWith("image/") && entry.size <= PICTURE_MAX ? picture(entry) : entryIcon(entry),
            make("span", {class: "lines"}, link, ...lines, make("small", {}, [amount, when].filter(Boolean).join(" · "))),
            entry.encrypted ? make("span", {class: "mark encrypted"}, icon("key"), make("span", {}, "Encrypted")) : null, ...marks)),
        make("td", {class: "size"}, amount), make("td", {class: "time"}, make("time", {datetime: time}, when)),
        make("td", {class: "do"}, make("div", {}, ...controls)));
}

/** @param {HTMLElement} row */
const stopPicture = (row) => row.querySelectorAll("img").forEach((image) => image.complete || image.removeAttribute("src"));

export class FileTable {
    /** In the order of the list. @type {Entry[]} */
    entries = [];
    /** The rows in the page, by the JSON of their entries. @type {Map<string, HTMLElement>} */
    rows = new Map();
    loading = false;
    first = 0;
    turn = 0;
    closed = new AbortController();

    /** @param {(entry: Entry) => HTMLElement} row
     * @param {{selectAll?: HTMLElement, changed?: () => void, drawn?: () => void}} [options] `changed` follows a change of the entries, and `drawn` one of the rows */
    constructor(row, options = {}) {
        this.row = row;
        this.options = options;
        order = parameter("sort") || (history.state?.place ? "name" : order);
        setParameters({sort: order === "name" ? "" : order});
        this.heads = Object.entries({name: "Name", size: "Size", time: "Modified"}).map(([column, title]) => make("th", {class: column, scope: "col"},
            make("div", {}, column === "name" ? options.selectAll : null, make("button", {type: "button", class: "quiet", onclick: () => this.sortBy(column)}, title))));
        this.body = make("tbody");
        this.element = make("table", {class: "files list", "aria-label": "Files", hidden: true}, make("thead", {}, make("tr", {"aria-rowindex": "1"}, ...this.heads,
            make("th", {class: "do"}, make("span", {class: "unseen"}, "Actions")))), this.body);
        for (const type of ["scroll", "resize"])
            addEventListener(type, () => this.draw(type === "resize"), {signal: this.closed.signal});
    }

    /** Resolves when SOURCE is loaded. @param {Source} source @param {boolean} [stay] keeps the old entries until then, after a change in the same view */
    async show(source, stay = false) {
        const turn = ++this.turn;
        if (!stay) {
            this.entries = [];
            this.draw();
        }
        for (let due = 0; turn === this.turn; await source.load()) {
            const loading = source.more && source.entries.length < LOADED_MAX, start = performance.now();
            if (loading && (stay || start < due))
                continue;
            /* The sort is quick for the part that is in order already. */
            this.entries = (stay ? [...source.entries] : this.entries.concat(source.entries.slice(this.entries.length))).sort(compare);
            this.loading = loading;
            this.truncated = source.more && !loading;
            this.options.changed?.();
            this.draw();
            if (!loading)
                return;
            due = this.entries.length > 0 ? start + Math.max(REDRAW_MS, 10 * (performance.now() - start)) : 0; /* leaves most time to the loading */
        }
    }

    /** Returns the number of entries in words. @param {string} one @param {string} [many] */
    total(one, many) {
        return `${this.truncated ? "The first " : ""}${count(this.entries.length, one, many)}${this.loading ? " so far" : ""}`;
    }

    /** @param {string} column */
    sortBy(column) {
        order = order === column ? `-${column}` : column;
        setParameters({sort: order === "name" ? "" : order});
        this.entries.sort(compare);
        this.draw();
    }

    close() {
        this.turn++;
        this.closed.abort();
        this.rows.forEach(stopPicture);
    }

    /** Keeps the focus and an open menu, because uploads redraw the list at any time. @param {boolean} [changed] false after a mere scroll */
    draw(changed = true) {
        const {body, entries} = this, height = body.querySelector("tr")?.offsetHeight || 44;
        const scrolled = Math.max(0, -body.getBoundingClientRect().top), excess = Math.max(0, entries.length * height - HEIGHT_MAX);
        const skipped = Math.round(excess * Math.min(1, scrolled / (HEIGHT_MAX - 2 * innerHeight))), length = 3 * MARGIN + Math.ceil(innerHeight / height);
        const first = Math.max(0, Math.min((Math.floor((scrolled + skipped) / height / MARGIN) - 1) * MARGIN, entries.length - length));
        const near = entries.slice(first, first + length), above = Math.max(0, first * height - skipped);
        body.style.setProperty("--above", `${above}px`);
        body.style.setProperty("--below", `${Math.max(0, (entries.length - near.length) * height - excess - above)}px`);
        if (!changed && first === this.first)
            return;
        const old = this.rows, focused = document.activeElement, open = body.querySelector("details[open] > summary")?.ariaLabel;
        this.first = first;
        this.rows = new Map(near.map((entry) => [JSON.stringify(entry), old.get(JSON.stringify(entry)) ?? this.row(entry)]));
        [...old].filter(([key]) => !this.rows.has(key)).forEach(([, row]) => stopPicture(body.removeChild(row)));
        [...this.rows.values()].forEach((row, i) => {
            row.ariaRowIndex = String(first + i + 2);
            if (body.children[i] !== row)
                body.insertBefore(row, body.children[i] ?? null);
        });
        [...body.querySelectorAll("summary")].find((summary) => summary.ariaLabel === open)?.parentElement?.setAttribute("open", "");
        if (focused instanceof HTMLElement && body.contains(focused))
            focused.focus({preventScroll: true});
        this.element.hidden = near.length === 0;
        this.element.ariaRowCount = String(this.entries.length + 1);
        for (const head of this.heads)
            head.ariaSort = order === head.className ? "ascending" : order === `-${head.className}` ? "descending" : "none";
        this.options.drawn?.();
    }
}
