// SPDX-License-Identifier: MPL-2.0
// The frame of the page: logging in, the line that is always there, which view is shown.

import {showAccess} from "./access.js";
import {showAccount} from "./account.js";
import {NotLoggedIn, call, encode, isTemporary} from "./api.js";
import {showAudit} from "./audit.js";
import {clearComplaints, complain, make, messageOf, need} from "./dom.js";
import {showFiles} from "./files.js";
import {showGroups} from "./groups.js";
import {showHome} from "./home.js";
import {showLinks} from "./links.js";
import {invitationPanel, loginPanel} from "./login.js";
import {loadMe, me} from "./me.js";
import {showOverview} from "./overview.js";
import {enterPlace, holdPlace, leavePlace} from "./place.js";
import {expandHealth, showHealth, showUnknown} from "./safety.js";
import {showServers} from "./servers.js";
import {showSnapshots} from "./snapshots.js";
import {cancelOwnUploads, setUploader} from "./uploads.js";
import {showUsers} from "./users.js";

/** @typedef {import("./types.js").Status} Status */
/** @typedef {{update?: (status: Status | null) => void, leave?: () => void, loaded?: Promise<unknown>}} View */

const STATUS_MS = 2000;
const STALE_MS = 10000; /* an older status is not displayed */
const top = need("top");
let main = need("view");
/** @type {View} */
let view = {};
let turn = 0; /* of those that were asked for */
let waiting = 0, expiry = 0;
let receivedAt = 0;
let logins = 0; /* counts the login forms, so that a late reply of an ended session is ignored */
let inviting = false; /* the form of an invitation link is open */

/** @param {HTMLElement} [panel] replaces a login form, which otherwise keeps the user's input */
function showLogin(panel) {
    leavePlace();
    turn++;
    logins++;
    clearTimeout(waiting);
    view.leave?.();
    view = {};
    me.name = "";
    setUploader(null);
    top.hidden = true;
    if (!panel && main.querySelector(".login"))
        return;
    document.querySelectorAll("dialog").forEach((dialog) => dialog.close());
    need("told").replaceChildren();
    clearComplaints();
    main.className = "";
    main.replaceChildren(panel ?? loginPanel(start));
    [...main.querySelectorAll("input")].find((input) => !input.readOnly)?.focus();
}

function dropStatus(reason = "The gateway has not sent a current status.") {
    holdPlace(() => showUnknown(reason));
    view.update?.(null);
}

async function refresh() {
    const login = logins;
    clearTimeout(waiting);
    if (Date.now() - receivedAt > STALE_MS) /* timers stop while the computer sleeps */
        dropStatus();
    try {
        const reply = await call("GET", "status"), {status} = reply;
        if (login !== logins)
            return;
        receivedAt = Date.now();
        clearTimeout(expiry);
        expiry = setTimeout(dropStatus, STALE_MS);
        holdPlace(() => {
            top.hidden = false;
            if (status)
                need("cluster").textContent = document.title = status.cluster;
            showHealth(reply, status?.lost_files ?? []);
        });
        view.update?.(status);
    } catch (error) {
        if (login !== logins)
            return;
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

async function identify() {
    await loadMe();
    setUploader(me.id);
    need("user").textContent = me.name;
    top.querySelectorAll("[data-admin]").forEach((link) => link.toggleAttribute("hidden", !me.admin));
}

/** Encodes a typed path like the paths from the gateway. @param {string} path */
const canonical = (path) => `/${path.split("/").filter(Boolean).map((name) => name.replace(/%[0-9a-f]{2}|./giu, (c) => c.length === 3 ? c.toUpperCase() : encode(c))).join("/")}`;

/** @param {HTMLElement} next @param {string} page @param {string} rest of the address @returns {View | Promise<View>} */
function openView(next, page, rest) {
    const restricted = new Map(Object.entries({overview: showOverview, speed: showOverview, servers: showServers, users: showUsers, groups: showGroups, audit: showAudit})).get(page);
    if (restricted && !me.admin)
        throw new Error("Only administrators can open this page.");
    return restricted ? restricted(next) : page === "access" ? showAccess(next) : page === "account" ? showAccount(next) : page === "links" ? showLinks(next)
        : page === "snapshots" ? showSnapshots(next, rest) : page === "files" ? showFiles(next, canonical(rest)) : showHome(next);
}

async function showView() {
    const [, page = "", rest = ""] = /^#\/([^/?]*)([^?]*)/.exec(location.hash) ?? [], mine = ++turn;
    const next = make("main", {id: "view", tabindex: "-1"});
    /** @type {View} */
    let shown = {};
    leavePlace();
    view.leave?.();
    view = {};
    clearComplaints();
    need("told").replaceChildren();
    expandHealth(page === "overview");
    for (const link of top.querySelectorAll("a"))
        link.ariaCurrent = link.hash === `#/${page === "files" ? "" : page.replace(/^(groups|audit)$/, "users")}` ? "page" : "false";
    try {
        if (!me.name)
            await identify();
        shown = await openView(next, page, rest);
    } catch (error) {
        if (error instanceof NotLoggedIn && mine === turn)
            showLogin();
        next.replaceChildren(make("h1", {}, "This page cannot be shown"), make("p", {role: "alert"}, messageOf(error)),
            make("button", {type: "button", onclick: showView}, "Try again"));
    }
    if (mine !== turn) { /* somebody went on meanwhile */
        shown.leave?.();
        return;
    }
    view = shown;
    main.replaceWith(next);
    main = next;
    main.focus({preventScroll: true});
    await enterPlace(Promise.all([refresh(), shown.loaded]));
}

/** Forgets the invitation link after a login. */
function restart() {
    history.replaceState(null, "");
    return start();
}

/** The secret of a link follows the '#', where no log sees it. */
async function start() {
    const [link, kind, secret = ""] = /^#(login|invitation)=(.*)/.exec(location.hash || history.state?.invitation) ?? [];
    inviting = kind === "invitation";
    logins++;
    me.name = "";
    try {
        if (kind) /* the state survives a reload */
            history.replaceState(inviting ? {invitation: link} : null, "", location.pathname);
        if (inviting)
            return showLogin(await invitationPanel(secret, restart));
        if (kind)
            await call("POST", "login", secret);
    } catch (error) {
        if (!isTemporary(error))
            history.replaceState(null, "");
        showLogin(loginPanel(restart));
        return complain(error);
    }
    /* The health must also appear if the view cannot load, as during an outage. */
    await Promise.all([refresh(), showView()]);
}

need("logout").addEventListener("click", async () => {
    cancelOwnUploads();
    try {
        await call("POST", "logout");
    } catch (error) {
        if (!(error instanceof NotLoggedIn))
            return complain(`The session may still be active. ${messageOf(error)}`);
    }
    history.replaceState(null, "", location.pathname);
    showLogin();
});
window.addEventListener("hashchange", () => {
    document.querySelectorAll("dialog").forEach((dialog) => dialog.close()); /* they belong to the previous view */
    if (/^#(login|invitation)=/.test(location.hash))
        start();
    else
        showView();
});
need("skip").addEventListener("click", (event) => {
    event.preventDefault(); /* behind the '#' is which view is shown */
    main.focus();
});
document.addEventListener("visibilitychange", () => {
    if (document.hidden || inviting)
        return;
    /* Who has logged in beside it finds this page as it was. */
    if (top.hidden)
        showView();
    else
        refresh();
});
/* The uploads have noticed that a session has ended or begun, possibly in another tab. */
document.addEventListener("session", async () => {
    if (inviting || (!top.hidden && await call("GET", "me?passive=yes").then(({id}) => id === me.id, () => true)))
        return;
    me.name = "";
    await showView();
});
start();
