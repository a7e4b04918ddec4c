// SPDX-License-Identifier: MPL-2.0
// The table of files, with sorting and pages. It loads only the batches that the visible page needs.

import {lastName} from "./api.js";
import {actionButton, complain, make} from "./dom.js";
import {icon} from "./icons.js";
import {count, moment, size} from "./words.js";

/** @typedef {import("./types.js").Entry} Entry */
/** @typedef {import("./listing.js").Source} Source */
/** @typedef {"name" | "size" | "mtime"} Column */

const PAGE = 100, LOADED_MAX = 500000;
const collator = new Intl.Collator(undefined, {numeric: true});
/** @type {{column: Column, down: boolean}} */
const order = {column: "name", down: false};

/** @param {Entry} a @param {Entry} b */
function compare(a, b) {
    if ((a.type === "directory") !== (b.type === "directory"))
        return a.type === "directory" ? -1 : 1;
    const by = order.column === "size" ? (a.below ?? a.size) - (b.below ?? b.size)
        : order.column === "mtime" ? (a.removed ?? a.mtime).localeCompare(b.removed ?? b.mtime) : 0;
    return (by || collator.compare(a.name, b.name)) * (order.down ? -1 : 1);
}

/** Returns the links to a folder and its ancestors. @param {string} ref @param {string} [base] @param {string} [title] of the root */
export function trail(ref, base = "#/files", title = "All files") {
    const parts = ref.split("/").filter(Boolean);
    return make("nav", {class: "trail", "aria-label": "Breadcrumb"}, make("h1", {class: "unseen"}, lastName(ref) || title),
        make("a", {href: `${base}/`}, title), ...parts.flatMap((part, i) => [make("span", {"aria-hidden": "true"}, "/"),
            make("a", {href: `${base}/${parts.slice(0, i + 1).join("/")}`, "aria-current": i === parts.length - 1 && "page"}, lastName(part))]));
}

/** @param {Entry} entry @param {HTMLElement} link @param {{box?: HTMLElement | null, place?: HTMLElement | null, controls: HTMLElement | null}} parts */
export function entryRow(entry, link, {box, place, controls}) {
    const when = moment(new Date(entry.mtime)), bytes = entry.type === "directory" ? entry.below : entry.size;
    const amount = bytes === undefined ? "" : size(bytes);
    return make("tr", {class: entry.type},
        make("td", {class: "name"}, make("div", {}, box, icon(entry.type),
            make("span", {}, link, place, make("small", {}, [amount, when].filter(Boolean).join(" · "))),
            entry.encrypted ? make("span", {class: "encrypted"}, icon("key"), "Encrypted") : null)),
        make("td", {class: "size"}, amount), make("td", {class: "time"}, make("time", {datetime: entry.mtime}, when)),
        make("td", {class: "do"}, controls));
}

export class FileTable {
    /** @type {Source} */
    source = {entries: [], more: false, load: async () => {}};
    /** The entries on the current page. @type {Entry[]} */
    visible = [];
    /** All entries, if they are sorted. A large folder keeps the cluster's order until the user sorts it. @type {Entry[] | null} */
    sorted = null;
    page = 0;
    turn = 0;

    /** @param {(entry: Entry) => HTMLElement} row @param {HTMLElement | null} [selectAll] @param {() => void} [drawn] */
    constructor(row, selectAll, drawn) {
        this.row = row;
        this.drawn = drawn;
        /** @type {[Column, string][]} */
        const columns = [["name", "Name"], ["size", "Size"], ["mtime", "Modified"]];
        this.heads = columns.map(([column, title]) => make("th", {class: column === "mtime" ? "time" : column, scope: "col", "data-column": column},
            make("div", {}, column === "name" ? selectAll : null, actionButton(title, () => this.sortBy(column), "quiet"))));
        this.body = make("tbody");
        this.table = make("table", {class: "files"}, make("thead", {}, make("tr", {}, ...this.heads,
            make("th", {class: "do"}, make("span", {class: "unseen"}, "Actions")))), this.body);
        this.position = make("span", {role: "status"});
        this.number = make("input", {type: "number", min: "1", "aria-label": "Page"});
        this.number.addEventListener("change", () => this.turnTo(Math.floor(Number(this.number.value)) - 1).catch(complain));
        this.back = [actionButton("First", () => this.turnTo(0)), actionButton("Previous", () => this.turnTo(this.page - 1))];
        this.forward = [actionButton("Next", () => this.turnTo(this.page + 1)), actionButton("Last", () => this.turnTo(Infinity))];
        this.pager = make("nav", {class: "pager", "aria-label": "Pages"}, this.position, ...this.back, this.number, ...this.forward);
        this.element = make("div", {}, this.table, this.pager);
    }

    /** @param {Source} source @param {boolean} [stay] keeps the page and the order, after a change in the same folder */
    async show(source, stay = false) {
        const sort = !source.more || (stay && this.sorted !== null);
        this.source = source;
        this.sorted = null;
        if (!stay) {
            this.page = 0;
            this.visible = [];
            if (source.entries.length === 0)
                this.draw();
        }
        await this.go(this.page, sort);
    }

    /** @param {Column} column */
    async sortBy(column) {
        order.down = this.sorted !== null && order.column === column && !order.down;
        order.column = column;
        await this.go(0, true);
    }

    /** @param {number} page */
    async turnTo(page) {
        await this.go(Math.max(page, 0), false);
        scrollTo(0, 0);
    }

    /** Abandons the loading of further batches. */
    stop() {
        this.turn++;
    }

    /** @param {number} page @param {boolean} sort */
    async go(page, sort) {
        const turn = ++this.turn, {source} = this, {entries} = source;
        while (source.more && entries.length < Math.min(sort ? Infinity : (page + 1) * PAGE, LOADED_MAX)) {
            this.position.textContent = `Loading… ${count(entries.length, "item")} so far`;
            await source.load();
            if (turn !== this.turn)
                return;
            if (!sort && page === this.page && entries.length > page * PAGE + this.visible.length)
                this.draw();
        }
        if (sort)
            this.sorted = [...entries].sort(compare);
        this.page = Math.max(0, Math.min(page, Math.ceil(entries.length / PAGE) - 1));
        this.draw();
    }

    /** Keeps the focus and an open menu, because uploads redraw the table at any time. */
    draw() {
        const {entries, more} = this.source, first = this.page * PAGE;
        const old = new Map(this.visible.map((entry, i) => [JSON.stringify(entry), this.body.children[i]]));
        const focused = document.activeElement, open = this.body.querySelector("details[open] > summary")?.ariaLabel;
        this.visible = (this.sorted ?? entries).slice(first, first + PAGE);
        this.body.replaceChildren(...this.visible.map((entry) => old.get(JSON.stringify(entry)) ?? this.row(entry)));
        [...this.body.querySelectorAll("summary")].find((summary) => summary.ariaLabel === open)?.parentElement?.setAttribute("open", "");
        if (focused instanceof HTMLElement && this.body.contains(focused))
            focused.focus({preventScroll: true});
        this.table.hidden = entries.length === 0;
        for (const head of this.heads)
            head.setAttribute("aria-sort", !this.sorted || head.dataset.column !== order.column ? "none" : order.down ? "descending" : "ascending");
        const last = first + this.visible.length;
        this.pager.hidden = entries.length <= PAGE && !(more && last > 0);
        this.number.value = String(this.page + 1);
        this.position.textContent = `${(first + 1).toLocaleString("en")}–${last.toLocaleString("en")} of ${more ? "at least " : ""}${count(entries.length, "item")}${
            more && entries.length >= LOADED_MAX ? ". Use the search to find the others." : ""}`;
        this.back.forEach((button) => button.disabled = first === 0);
        this.forward.forEach((button) => button.disabled = !more && last === entries.length);
        this.drawn?.();
    }
}
