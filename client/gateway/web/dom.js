// SPDX-License-Identifier: MPL-2.0
// Elements made from text: whatever a name holds, it stays text.

import {icon} from "./icons.js";
import {parameter, setParameters} from "./place.js";
import {count, fold} from "./words.js";

/** @typedef {Node | string | null | undefined} Child */

/**
 * @template {keyof HTMLElementTagNameMap} K
 * @param {K} tag
 * @param {Record<string, string | boolean | ((event: Event) => void)>} [attributes] functions are
 *   listeners: {onclick: …}
 * @param {...Child} children
 * @returns {HTMLElementTagNameMap[K]}
 */
export function make(tag, attributes = {}, ...children) {
    const element = document.createElement(tag);
    for (const [name, value] of Object.entries(attributes))
        if (typeof value === "function")
            element.addEventListener(name.slice(2), value);
        else if (value !== false)
            element.setAttribute(name, value === true ? "" : value);
    element.append(...children.filter((c) => c !== null && c !== undefined));
    return element;
}

/** Replaces only the changed children, so that a selection survives and a screen reader does not repeat itself.
 * @param {HTMLElement} parent @param {HTMLElement[]} children */
export function update(parent, children) {
    children.forEach((child, i) => {
        const old = parent.children[i];
        if (!old)
            parent.append(child);
        else if (!old.isEqualNode(child))
            old.replaceWith(child);
    });
    while (parent.children.length > children.length)
        parent.lastElementChild?.remove();
}

/** @param {string} label @param {number} fraction */
export const meter = (label, fraction) => make("meter", {value: (fraction || 0).toFixed(3), high: "0.85", optimum: "0", "aria-label": label});

const LISTED = 50, FILTERED_FROM = 10;

/** Returns a list in the order of names, with a filter if it is long. @param {string} plural names its items
 * @param {boolean} [inDialog] keeps the filter out of the address */
export function filteredList(plural, inDialog) {
    /** The filter searches `name` and `text`. @type {{name: string, text?: string, row: () => HTMLElement}[]} */
    let items = [];
    let limit = !inDialog && Number(parameter("shown")) || LISTED;
    const draw = () => {
        if (!inDialog)
            setParameters({filter: filter.value, shown: limit > LISTED ? String(limit) : ""});
        const wanted = fold(filter.value.trim()), found = items.filter(({name, text = ""}) => fold(`${name} ${text}`).includes(wanted));
        list.replaceChildren(...found.slice(0, limit).map(({row}) => row()));
        filter.hidden = items.length < FILTERED_FROM && !filter.value;
        more.hidden = found.length <= limit;
        total.textContent = found.length === 0 ? `There are no ${wanted ? "matching " : ""}${plural}.`
            : more.hidden ? "" : `${limit.toLocaleString("en")} of ${count(found.length, plural, plural)}`;
    };
    /** @type {HTMLInputElement} */
    const filter = make("input", {type: "search", placeholder: "Filter", "aria-label": `Filter the ${plural}`, value: !inDialog && parameter("filter"), oninput: draw});
    const list = make("ul", {class: "keys items"}), total = make("span", {role: "status"});
    /** @type {HTMLButtonElement} */
    const more = make("button", {type: "button", onclick: () => {
        limit *= 2;
        draw();
    }}, "Show more");
    return {element: make("div", {class: "filtered"}, filter, list, make("div", {class: "pager"}, total, more)),
        /** @param {typeof items} all */
        show(all) {
            items = all.sort((a, b) => a.name.localeCompare(b.name, undefined, {numeric: true}));
            draw();
        }};
}

let suggestionLists = 0;

/** Makes INPUT suggest NAMES. The caller adds the result to the page. @param {HTMLInputElement} input @param {string[]} names */
export function suggest(input, names) {
    const id = `suggestions-${++suggestionLists}`;
    input.setAttribute("list", id);
    input.autocomplete = "off";
    return make("datalist", {id}, ...[...names].sort((a, b) => a.localeCompare(b)).map((value) => make("option", {value})));
}

/** The element called ID, which the page has. @param {string} id */
export function need(id) {
    const element = document.getElementById(id);
    if (!element)
        throw new Error(`the page has no element with the ID ${id}`);
    return element;
}

/**
 * `fields` maps labels to initial values. A Boolean becomes a check box, whose value is "yes" or "".
 * An array becomes an empty field with these suggestions, and a select element is used as it is. `selected` is the length of the selection in the first field.
 * @typedef {{fields?: Record<string, string | boolean | string[] | HTMLSelectElement>, selected?: number, danger?: boolean, password?: boolean, check?: (values: string[]) => boolean}} Question
 */

/** Asks for a confirmation. @param {string} title @param {string} text @param {string} action @param {Question} [options] */
export const ask = (title, text, action, options = {}) => askAndRun(title, text, action, options, async () => true);

/**
 * Passes the values of a dialog to RUN. After an error, the dialog stays open for a correction.
 * @template T
 * @param {string} title @param {string} text @param {string} action @param {Question} options
 * @param {(values: string[]) => Promise<T>} run
 * @returns {Promise<T | null>} the result of RUN, or null if the user cancels
 */
export function askAndRun(title, text, action, options, run) {
    const inputs = Object.values(options.fields ?? {}).map((value) => value instanceof HTMLSelectElement ? value : typeof value === "boolean"
        ? make("input", {type: "checkbox", checked: value})
        : make("input", options.password ? {type: "password", autocomplete: "current-password", required: true} : {value: Array.isArray(value) ? "" : value, autocomplete: "off", spellcheck: "false"}));
    const labels = Object.keys(options.fields ?? {}).map((label, i) =>
        make("label", {class: inputs[i]?.type ?? ""}, label, inputs[i]));
    const submit = make("button", {class: options.danger ? "danger" : "main"}, action);
    /** @type {HTMLDialogElement} */
    const dialog = make("dialog", {"aria-label": title});
    /** @type {HTMLFormElement} */
    const form = make("form", {method: "dialog"}, make("h2", {}, title), text ? make("p", {}, text) : null,
        ...labels, make("div", {class: "actions"},
            make("button", {type: "button", onclick: () => dialog.close()}, "Cancel"), submit));
    const values = () => inputs.map((input) => input.type === "checkbox" ? (input.checked ? "yes" : "") : input.value);
    const judge = () => {
        submit.disabled = options.check ? !options.check(values()) : false;
    };
    form.addEventListener("input", judge);
    judge();
    /** @type {Promise<T> | null} */
    let result = null;
    form.addEventListener("submit", (event) => {
        event.preventDefault();
        if (result)
            return;
        clearComplaints();
        result = run(values());
        result.then(() => dialog.close(), (error) => {
            result = null;
            complain(error);
        });
    });
    Object.values(options.fields ?? {}).forEach((value, i) => Array.isArray(value) && inputs[i] instanceof HTMLInputElement && form.append(suggest(inputs[i], value)));
    dialog.append(form);
    document.body.append(dialog);
    dialog.showModal();
    if (inputs[0] instanceof HTMLInputElement && inputs[0].type !== "checkbox")
        inputs[0].setSelectionRange(0, options.selected || inputs[0].value.length);
    return new Promise((resolve) => {
        dialog.addEventListener("close", () => {
            dialog.remove();
            resolve(result);
        });
    });
}

/** @param {unknown} error */
export const messageOf = (error) => error instanceof Error ? error.message : String(error);

export const clearComplaints = () => document.querySelectorAll(".complaint").forEach((note) => note.remove());

/** Shows an error in the topmost dialog, or else below the navigation. @param {unknown} error */
export function complain(error) {
    clearComplaints();
    ([...document.querySelectorAll("dialog[open]")].at(-1) ?? need("messages")).append(make("div", {class: "complaint", role: "alert"},
        make("p", {}, messageOf(error)), make("button", {class: "quiet", "aria-label": "Dismiss", onclick: clearComplaints}, "×")));
}

/** Returns a form that shows the error of SUBMIT. @param {string} action @param {() => Promise<void>} submit @param {...Child} fields */
export function form(action, submit, ...fields) {
    const problem = make("p", {class: "problem", role: "alert"});
    const element = make("form", {class: "fields"}, ...fields, problem, make("button", {class: "main"}, action));
    element.addEventListener("submit", async (event) => {
        event.preventDefault();
        if (element.ariaBusy)
            return;
        element.ariaBusy = "true";
        problem.textContent = "";
        await submit().catch((error) => problem.textContent = messageOf(error));
        element.ariaBusy = null;
    });
    return element;
}

/**
 * Says what was done, until something else is; UNDO takes it back.
 * @param {string} text @param {() => Promise<unknown>} [undo]
 */
export function tell(text, undo) {
    const place = need("told");
    const forget = () => place.replaceChildren();
    const back = undo && make("button", {type: "button", onclick: () => {
        forget();
        undo().catch(complain);
    }}, "Undo");
    place.replaceChildren(make("p", {}, text), ...(back ? [back] : []),
        make("button", {type: "button", class: "quiet", "aria-label": "Close", onclick: forget}, "×"));
    back?.focus();
}

/** @param {string} text */
export function copyable(text) {
    const button = make("button", {type: "button", onclick: () => {
        navigator.clipboard.writeText(text).then(() => {
            button.textContent = "Copied";
        }).catch(complain);
    }}, "Copy");
    /* Browsers offer it only to pages that came by HTTPS, or from this machine. */
    return make("div", {class: "copy"}, make("pre", {tabindex: "0"}, text), navigator.clipboard ? button : null);
}

/**
 * Returns a button that runs ACTION and shows its error.
 * @param {string} label @param {() => Promise<unknown>} action @param {string} [style] a CSS class
 */
export const actionButton = (label, action, style = "") => make("button", {type: "button", class: style, onclick: () => {
    clearComplaints();
    action().catch(complain);
}}, label);

/**
 * Returns the menu of an item, or null if it is empty. Each label maps to an action, to the address of a download, or to false.
 * @param {string} name @param {Record<string, (() => Promise<unknown>) | string | false>} choices
 */
export function menu(name, choices) {
    const summary = make("summary", {"aria-label": `Actions for ${name}`}, icon("more"));
    const close = () => {
        details.open = false;
        summary.focus();
    };
    const items = Object.entries(choices).flatMap(([label, choice]) => !choice ? []
        : typeof choice === "string" ? make("a", {href: choice, download: true}, label) : actionButton(label, choice, label === "Delete" ? "danger" : ""));
    const details = make("details", {class: "menu"}, summary, make("div", {"data-name": name}, ...items));
    details.lastChild?.addEventListener("click", close, {capture: true}); /* a dialog returns the focus to the summary */
    details.addEventListener("keydown", (event) => event.key === "Escape" && close());
    details.addEventListener("focusout", (event) => {
        if (event.relatedTarget instanceof Node && !details.contains(event.relatedTarget))
            details.open = false;
    });
    return items.length > 0 ? details : null;
}

/**
 * Returns a list item with a line of facts and some controls.
 * @param {Child} title @param {(string | false | null)[]} facts @param {...Child} controls
 */
export const item = (title, facts, ...controls) => make("li", {class: "card"},
    make("div", {}, make("strong", {}, title), make("p", {class: "note"}, facts.filter(Boolean).join(" · "))),
    make("span", {class: "controls"}, ...controls));

/** @param {string} title @param {string} style a CSS class @param {...Child} content */
export function openDialog(title, style, ...content) {
    const dialog = make("dialog", {class: style, "aria-label": title}, make("h2", {}, title), ...content);
    dialog.addEventListener("close", () => dialog.remove());
    document.body.append(dialog);
    dialog.showModal();
    dialog.scrollTop = 0; /* its first control may be at its end */
    return dialog;
}

/** Shows CONTENT in a dialog with a Close button. @param {string} title @param {...Child} content */
export function showDialog(title, ...content) {
    /** @type {HTMLDialogElement} */
    const dialog = openDialog(title, "wide", ...content, make("div", {class: "actions"}, make("button", {type: "button", onclick: () => dialog.close()}, "Close")));
    return dialog;
}
