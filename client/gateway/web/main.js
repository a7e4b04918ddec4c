// SPDX-License-Identifier: MPL-2.0
// The frame of the page: logging in, the line that is always there, which view is shown.

import {showAccess} from "./access.js";
import {NotLoggedIn, call} from "./api.js";
import {complain, make, need} from "./dom.js";
import {showFiles} from "./files.js";
import {showHealth, showUnknown} from "./safety.js";
import {showServers} from "./servers.js";
import {showSnapshots} from "./snapshots.js";
import {showSpeed} from "./speed.js";
import {goOn} from "./uploads.js";
import {showUsers} from "./users.js";

/** @typedef {import("./types.js").Status} Status */
/** @typedef {{update?: (status: Status | null) => void, leave?: () => void}} View */

const STATUS_MS = 2000;
const STALE_MS = 10000; /* an older status is not displayed */
const top = need("top");
let main = need("view");
/** @type {View} */
let view = {};
let turn = 0; /* of those that were asked for */
let waiting = 0, expiry = 0;
let receivedAt = 0;

function showLogin() {
    turn++;
    view.leave?.();
    view = {};
    top.hidden = true;
    need("told").replaceChildren();
    main.replaceChildren(make("section", {class: "login"},
        make("h1", {}, "Log in"),
        make("p", {}, "Run this command on a machine that has access to the cluster:"),
        make("pre", {}, "dfs-client login"),
        make("p", {}, "Then open the link that the command prints. The link can be used once and expires after 5 minutes.")));
}

/** @param {unknown} error */
function failed(error) {
    if (error instanceof NotLoggedIn)
        showLogin();
    else
        complain(error);
}

function dropStatus(reason = "The gateway has not sent a current status.") {
    showUnknown(reason);
    view.update?.(null);
}

async function refresh() {
    clearTimeout(waiting);
    if (Date.now() - receivedAt > STALE_MS) /* timers stop while the computer sleeps */
        dropStatus();
    try {
        const reply = await call("GET", "status"), {status} = reply;
        receivedAt = Date.now();
        clearTimeout(expiry);
        expiry = setTimeout(dropStatus, STALE_MS);
        top.hidden = false;
        if (status)
            need("cluster").textContent = document.title = status.cluster;
        showHealth(reply, status?.lost_files ?? []);
        view.update?.(status);
    } catch (error) {
        if (error instanceof NotLoggedIn) {
            showLogin();
            return;
        }
        receivedAt = Date.now();
        clearTimeout(expiry);
        dropStatus(error instanceof Error ? error.message : undefined);
    }
    clearTimeout(waiting);
    waiting = setTimeout(refresh, document.hidden ? 10 * STATUS_MS : STATUS_MS);
}

async function showView() {
    const place = location.hash.slice(1) || "/files/", mine = ++turn;
    const next = make("main", {id: "view", tabindex: "-1"});
    /** @type {View} */
    let shown;
    view.leave?.();
    view = {};
    for (const link of top.querySelectorAll("nav a")) {
        const here = place.startsWith((link.getAttribute("href") ?? "").slice(1));
        link.setAttribute("aria-current", here ? "page" : "false");
    }
    try {
        if (place === "/servers")
            shown = showServers(next);
        else if (place === "/speed")
            shown = await showSpeed(next);
        else if (place === "/access")
            shown = await showAccess(next);
        else if (place === "/users")
            shown = await showUsers(next);
        else if (place.startsWith("/snapshots"))
            shown = await showSnapshots(next, place.slice("/snapshots".length));
        else
            shown = await showFiles(next, place.replace(/^\/files/, "").replace(/(.)\/$/, "$1") || "/");
    } catch (error) {
        if (mine === turn)
            failed(error);
        return;
    }
    if (mine !== turn) { /* somebody went on meanwhile */
        shown.leave?.();
        return;
    }
    view = shown;
    main.replaceWith(next);
    main = next;
    await refresh();
}

/** A link of `dfs-client login` has its token behind the '#', where no log sees it. */
async function start() {
    const token = /^#login=(.*)/.exec(location.hash)?.[1];
    if (token) {
        history.replaceState(null, "", location.pathname);
        try {
            await call("POST", "login", token);
        } catch (error) {
            showLogin();
            complain(error);
            return;
        }
    }
    goOn();
    /* The health must also appear if the view cannot load, as during an outage. */
    await Promise.all([refresh(), showView()]);
}

need("logout").addEventListener("click", async () => {
    await call("POST", "logout").catch(complain);
    showLogin();
});
window.addEventListener("hashchange", () => {
    if (location.hash.startsWith("#login="))
        start();
    else
        showView();
});
need("skip").addEventListener("click", (event) => {
    event.preventDefault(); /* behind the '#' is which view is shown */
    main.focus();
});
document.addEventListener("visibilitychange", () => {
    if (document.hidden)
        return;
    /* Who has logged in beside it finds this page as it was. */
    if (top.hidden)
        showView();
    else
        refresh();
});
start();
