// SPDX-License-Identifier: MPL-2.0
// The state of a view, which Back, Forward and a reload bring back. The search and the order are
// parameters in the address. The scroll position belongs to the entry of the browser's history.

/** The key of the history entry whose view is on the screen, or "" between two views. */
let shown = "";
/** The position to which this module has scrolled. Any other position is the user's choice. */
let reached = 0;
history.scrollRestoration = "manual";

/** The address of a link's page has only parameters. */
function address() {
    const [, path, query] = /^#?(\/[^?]*)?\??(.*)/.exec(location.hash) ?? [];
    return {start: path ?? (query ? "" : "/"), parameters: new URLSearchParams(query)};
}

/** @param {string} name */
export const parameter = (name) => address().parameters.get(name) ?? "";

/** Positions count from the rows, because messages and the health above them come and go. */
const rowsTop = () => (document.querySelector("main tbody") ?? document.querySelector("main") ?? document.body).getBoundingClientRect().top;

/** Runs CHANGE, which resizes the header, and keeps the rows of a scrolled page still. @param {() => void} change */
export function holdPlace(change) {
    const before = rowsTop(), untouched = scrollY === reached;
    change();
    if (before < 0 && rowsTop() !== before) /* even a scroll by 0 stops the animation of a key */
        scrollBy(0, rowsTop() - before);
    if (untouched)
        reached = scrollY;
}

export function leavePlace() {
    if (shown)
        sessionStorage.setItem(shown, scrollY > 0 ? String(rowsTop()) : "");
    shown = "";
}
addEventListener("pagehide", leavePlace);
addEventListener("pageshow", ({persisted}) => persisted && markEntry());

function markEntry() {
    shown = history.state?.place ?? `place ${Math.random()}`;
    history.replaceState({...history.state, place: shown}, "");
}

/** An empty value removes its parameter. @param {Record<string, string>} values @param {boolean} [isStep] Back returns to the previous values */
export function setParameters(values, isStep) {
    const {start, parameters} = address(), before = String(parameters);
    Object.entries(values).forEach(([name, value]) => value ? parameters.set(name, value) : parameters.delete(name));
    const query = String(parameters), hash = `#${[start, query].filter(Boolean).join("?")}`;
    if (query === before)
        return;
    if (!isStep)
        return history.replaceState(history.state, "", hash);
    leavePlace();
    history.pushState(null, "", hash);
    markEntry();
}

/** Scrolls a new view to its place, and again after LOADED, unless the user has scrolled. @param {Promise<unknown>} [loaded] */
export async function enterPlace(loaded) {
    markEntry();
    const entry = shown, top = sessionStorage.getItem(entry);
    const scroll = () => {
        dispatchEvent(new Event("resize")); /* a list can measure its rows only in the page */
        scrollTo(0, top ? scrollY + rowsTop() - Number(top) : 0);
        reached = scrollY;
    };
    scroll();
    await loaded;
    if (top && entry === shown && scrollY === reached)
        scroll();
}
