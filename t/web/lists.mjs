// SPDX-License-Identifier: MPL-2.0
// Checks the list of files: its order, its selection, its place after Back, and a large folder.
import assert from "node:assert/strict";
import {mkdirSync, writeFileSync} from "node:fs";
import {drawn, run} from "./browser.mjs";

/** @typedef {import("./browser.mjs").Tab} Tab */
/** @typedef {import("playwright-core").Page} Page */

/** Runs in the page. */
const onScreen = () => [...document.querySelectorAll("main :is(tbody .lines, li)")].filter((e) => {
    const {top, bottom} = e.getBoundingClientRect();
    return top >= 0 && bottom <= innerHeight;
}).map((e) => e.firstChild.textContent).join("\n");

/** Waits until the rows on the screen are EXPECTED. @param {Page} page @param {string} expected */
const expectRows = (page, expected) => page.evaluate(`void (window.onScreen = ${onScreen})`)
    .then(() => page.waitForFunction((rows) => window.onScreen() === rows, expected, {polling: 100}));

/** Scrolls to a FRACTION of the page, and returns the rows on the screen. @param {Page} page @param {number} fraction @returns {Promise<string>} */
async function scrollToPart(page, fraction) {
    await page.evaluate((part) => scrollTo(0, part * document.documentElement.scrollHeight), fraction);
    await drawn(page);
    return page.evaluate(onScreen);
}

/** @param {Tab} tab */
export async function places({page, width, dialog, see, type, check}) {
    /* A search by role is slow on a page with many rows. */
    const button = (/** @type {string} */ name, within = page) => within.locator(`button:text-is("${name}"):visible`);
    const link = (/** @type {string} */ name) => page.locator(`a:text-is("${name}")`);
    const top = `office${width}`, bar = page.locator(".selection");
    const first = (/** @type {string} */ name) => page.locator("tbody tr:first-child .lines").getByText(name, {exact: true}).waitFor();
    const stored = () => run(`dfs-client find 'Scan*' /${top}`).split("\n").filter(Boolean).length;
    /** Follows a link on the screen or in the navigation, and returns. @param {string} name @param {string} [hash] */
    const leaveAndReturn = async (name, hash) => {
        const rows = await scrollToPart(page, 0.4), address = page.url(), view = await page.locator("#view").elementHandle();
        assert.notEqual(rows, "", name);
        if (hash)
            await page.evaluate((to) => location.hash = to, hash);
        else
            await page.locator("tbody tr", {has: page.getByText(rows.split("\n")[2], {exact: true})}).locator(".lines a").click();
        await view.waitForElementState("hidden");
        await page.goBack();
        await expectRows(page, rows);
        assert.equal(page.url(), address);
        await page.reload();
        await page.locator("#safety").waitFor();
        await expectRows(page, rows);
        await scrollToPart(page, 0);
        if (process.env.DFS_LONG || process.env.DFS_SCREENSHOTS) /* other journeys check these views with fewer rows */
            await check(name);
    };
    for (let i = 1; i <= 250; i++)
        mkdirSync(`${top}/Year ${i}`, {recursive: true});
    for (let i = 1; i <= 313; i++)
        writeFileSync(`${top}/Scan ${i}${i % 50 ? "" : " of the <b>minutes & the quarterly figures of the northern region, with all their attachments"}.pdf`, "x".repeat(i % 100));
    writeFileSync(`${top}/Year 1/Scan inside.pdf`, "");
    run(`dfs-client put -q -r ${top} / && dfs-client admin user add -q u${width} --here --write /${top} && dfs-client snapshot create s${width}`);
    await page.goto(run(`dfs-client login --user u${width}`));
    await link(top).click();
    await see(/^563 items$/);
    assert.deepEqual((await page.locator(".lines > a").allInnerTexts()).slice(0, 11), Array.from({length: 11}, (_, i) => `Year ${i + 1}`));
    await leaveAndReturn("folder");
    assert.match(await scrollToPart(page, 1), /Scan 312.pdf\nScan 313.pdf$/);
    assert.equal(new Set(await page.locator("tbody tr").evaluateAll((rows) => rows.map((row) => row.offsetHeight))).size, 1, "the rows differ in height");
    await scrollToPart(page, 0);

    await page.getByLabel("Actions for this folder").click();
    await check("menu");
    await button("Sharing and quota").click();
    await see("Can read its contents, add items, change and delete its contents ·");
    await check("sharing");
    await button("Close", dialog).click();

    await type(/^Search/, "scan");
    await page.keyboard.press("Enter");
    await see("314 matches for “scan”.");
    await button("Size").click();
    await button("Size").click();
    await first("Scan 299.pdf");
    await leaveAndReturn("search", `#/files/${top}/Year%201`);
    assert.equal(await page.getByRole("searchbox").inputValue(), "scan");
    await page.goBack();
    await first("Year 1");
    await page.goForward();
    await see("314 matches for “scan”.");

    await page.getByLabel("Select all").check();
    await see("314 selected");
    await check("selected");
    await button("Delete", bar).click();
    await button("Delete items").click();
    await see("Deleted 314 items. You can");
    assert.equal(stored(), 0);
    run(`dfs-client rm -r '/${top}/Year 1'`);
    await page.getByRole("searchbox").fill("");
    await button("Name").click();
    if (await button("More").isVisible())
        await button("More").click();
    await button("Show deleted").click();
    await see(/^315 deleted items in/);
    assert.deepEqual((await page.locator(".lines > :first-child").allInnerTexts()).slice(0, 3), ["Year 1", "Scan 1.pdf", "Scan 2.pdf"]);
    await leaveAndReturn("deleted", "#/links");
    await page.getByLabel("Select all").check();
    await button("Restore", bar).click();
    await see("Restored 315 items.");
    await see("0 deleted items");
    assert.equal(stored(), 314);

    await page.evaluate((to) => location.hash = to, `#/snapshots/s${width}/${top}`);
    await see(/^563 items$/);
    await leaveAndReturn("snapshot");

    run(`for i in $(seq 24); do dfs-client --user u${width} key add --s3 --dir /${top} k${width}-$i || exit; done`);
    await link("Access keys").click();
    await type("Filter the access keys", `k${width}-1`);
    await leaveAndReturn("keys", "#/account");
}

/** Calls the API in the session of PAGE. @param {Page} page @param {string} method @param {string} path */
const api = (page, method, path) => page.evaluate(async (request) => (await import("./api.js")).call(...request), [method, path]);

/** @param {Page} page @param {string} user */
async function logIn(page, user) {
    await page.goto(run(`dfs-client login --user ${user}`));
    await page.locator("#user").getByText(user, {exact: true}).waitFor();
    await page.locator("main h1").waitFor({state: "attached"});
}

/** Opens a view, and waits for it. @param {Page} page @param {string} hash */
async function open(page, hash) {
    const view = await page.locator("#view").elementHandle();
    await page.evaluate((to) => location.hash = to, hash);
    await view.waitForElementState("hidden");
}

/** The marks, the controls and the lifetimes agree with what the brokers allow. @param {Tab} tab */
export async function permissions({page, dialog, button, see, check}) {
    const row = (/** @type {string} */ name) => page.locator("tr", {has: page.getByRole("link", {name, exact: true})});
    const marks = async () => (await page.locator("tbody .name").allInnerTexts()).map((text) => text.trim().split(/\s+/).join(" "));
    const choices = (/** @type {string} */ name) => row(name).locator(".menu div > *").allTextContents();
    run(`dfs-client mkdir -p /team/closed /team/managed /team/plain && for f in managed/report.txt plain/report.md old.txt; do dfs-client put - /team/$f </dev/null; done &&
        dfs-client admin user add -q anna --here --write /team && dfs-client admin user add -q carl --here --read /team &&
        dfs-client share --manage /team/managed carl && dfs-client share --private /team/closed`);
    await logIn(page, "anna");
    const links = [];
    for (const terms of ["managed/report.txt&kind=file", "plain&kind=upload&size=1MB", "old.txt&kind=file"])
        links.push(await api(page, "POST", `link?for=1d&path=/team/${terms}`));
    run("dfs-client rm /team/old.txt && dfs-client put - /team/old.txt", "another file");
    const copy = await api(page, "GET", `link?name=${links[2].key}`).catch(() => links[2]);
    assert.equal((await page.request.get(new URL(copy.url, page.url()).href)).status(), 404, "a link reaches the next file of its name");

    await logIn(page, "carl");
    await open(page, "#/files/team");
    await row("plain").getByTitle("Shared by a link").waitFor();
    assert.deepEqual(await marks(), ["closed Private", "managed Shared", "plain Link", "old.txt"]);
    await check("marks");
    assert.deepEqual([(await choices("managed")).includes("Request files"), (await choices("plain")).includes("Request files")], [true, false]);
    await open(page, "#/files/team?search=report");
    await see("2 matches");
    assert.deepEqual([(await choices("report.txt")).includes("Delete"), (await choices("report.md")).includes("Delete")], [true, false]);

    await open(page, "#/links");
    assert.deepEqual(await page.locator("li", {has: button("Revoke")}).locator("strong").allInnerTexts(), ["/team/managed/report.txt"]);
    const revoked = [];
    for (const {key} of links) {
        await assert.rejects(api(page, "GET", `link?name=${key}`), /no such link/);
        revoked.push(await api(page, "DELETE", `public?path=/team&link=${key}`).then(() => true, () => false));
    }
    assert.deepEqual(revoked, [true, false, false]);

    await open(page, "#/files/team/managed");
    for (const [longest, options] of Object.entries({"10d": ["1 hour", "1 day", "1 week", "10 days"], "1d": ["1 hour", "1 day"], "20m": ["20 minutes"]})) {
        run(`dfs-client admin links --max-lifetime ${longest}`);
        await page.getByLabel("Actions for report.txt").click();
        await button("Share a link").click();
        await dialog.waitFor();
        assert.deepEqual(await dialog.locator("option").allTextContents(), options);
        await button("Create link", dialog).click();
        await button("Close", dialog).click();
    }

    await logIn(page, "admin");
    await open(page, "#/files/team");
    await page.getByLabel("Actions for plain").click();
    await button("Sharing and quota").click();
    await dialog.locator("li", {hasText: /^anna.*Can read its contents, add items, change and delete its contents, delete the folder itself/}).waitFor();
    await dialog.getByLabel("User or group").fill("carl");
    await button("Share", dialog).click();
    await row("plain").getByTitle("Shared with colleagues").waitFor();
    await button("Close", dialog).click();
    const name = links[1].key.replace("download-", "");
    await open(page, `#/audit?text=${name}`);
    await see(new RegExp(`^${name} for /team/plain created as an upload link`));
    await check("audit");

    run("dfs-client mkdir /payroll && dfs-client mv /team/plain /payroll/layoffs && dfs-client mv /team/managed/report.txt /payroll/layoffs/");
    await logIn(page, "anna");
    for (const route of ["keys", "links?path=/", `link?name=${links[1].key}`])
        assert.doesNotMatch(JSON.stringify(await api(page, "GET", route).catch(String)), /payroll|layoffs/, route);
    run("dfs-client admin links --max-lifetime 365d");
}

/** A colleague changes the open folder. @param {Tab} tab */
export async function changes({page, button, see}) {
    const draw = (/** @type {number} */ width) => run("dfs-client put - /live/dot.svg", `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="1"/>`);
    const pictured = (/** @type {number} */ width) => page.waitForFunction((wanted) => document.querySelector("tbody img")?.naturalWidth === wanted, width, {polling: 100});
    run("dfs-client mkdir /live && dfs-client put - /live/one </dev/null && dfs-client put - /live/two </dev/null && dfs-client admin user add -q dora --here --write /live");
    draw(5);
    await logIn(page, "dora");
    await open(page, "#/files/live");
    await pictured(5);
    draw(50);
    await pictured(50);

    await page.getByLabel("Select all").check();
    run("dfs-client rm /live/one");
    await button("Delete").click();
    assert.match(await page.getByRole("dialog").innerText(), /You can restore them within/);
    await button("Delete items").click();
    await see("1 item was not deleted");
    await page.keyboard.press("Escape");
    await button("Undo").click();
    await see("Restored 2 items.");
    await see(/^2 items$/);

    const refused = page.locator(".folder > .note", {hasText: "You do not have permission"});
    run("dfs-client mv /live /moved");
    await refused.waitFor();
    assert.equal(await page.locator("tbody tr").count(), 0);
    await page.getByRole("searchbox").fill("two");
    await Promise.all([page.waitForResponse(/api\/1\/list/), page.keyboard.press("Enter")]);
    await refused.waitFor();
    await page.getByRole("searchbox").fill("");
    await refused.waitFor();
    run("dfs-client mv /moved /live");
    await see(/^2 items$/);
}

/** The rows of a scrolled list stay still while the health line above them grows and shrinks. @param {Tab} tab */
export async function steady({page, see, check}) {
    mkdirSync("steady");
    for (let i = 0; i < 60; i++)
        writeFileSync(`steady/${i}`, "");
    run("dfs-client put -q -r steady /");
    await logIn(page, "admin");
    await open(page, "#/files/steady");
    await see(/^60 items$/);
    await see("Healthy");
    await scrollToPart(page, 0.4);
    const top = () => page.locator("tbody").evaluate((rows) => rows.getBoundingClientRect().top), before = await top();
    await page.evaluate(() => {
        const scroll = scrollBy.bind(window);
        window.scrollBy = (x, y) => y ? scroll(x, y) : console.error("a scroll by 0 would interrupt the user's scrolling");
    });
    await page.waitForResponse(/api\/1\/status/);
    await page.route("**/api/1/status*", (route) => route.fulfill({status: 503, json: {text: "a long reason ".repeat(20)}}));
    await see(/^Unknown: .*a long reason/);
    assert.ok(Math.abs(await top() - before) < 5, "the rows have moved down");
    await page.unrouteAll();
    await see("Healthy");
    assert.ok(Math.abs(await top() - before) < 5, "the rows have moved up");
    await scrollToPart(page, 0);
    await check("steady");
}

/** Back and a reload return to the same place in the views that list no files. @param {Tab} tab */
export async function pages({page, button, type, check}) {
    run(`dfs-client put - /paged </dev/null && for i in $(seq 14); do dfs-client admin user add -q user$i --here && dfs-client admin group add group$i user$i || exit; done`);
    await logIn(page, "admin");
    for (let i = 0; i < 55; i++)
        await api(page, "POST", "link?for=1h&path=/paged");
    const prepare = {links: () => button("Show more").click(), users: () => type("Filter the users", "user"), groups: () => type("Filter the groups", "group"),
        audit: () => page.locator("tbody tr").first().waitFor(), servers: () => page.getByText("is up (leader)").waitFor(), overview: () => page.getByText("has no mirrors").waitFor()};
    for (const [name, ready] of Object.entries(prepare)) {
        await open(page, `#/${name}`);
        await ready();
        await check(name);
        const address = page.url(), view = await page.locator("#view").elementHandle();
        const place = await view.evaluate((main) => {
            scrollTo(0, document.documentElement.scrollHeight - innerHeight - 100);
            location.hash = "#/account";
            return main.getBoundingClientRect().top;
        });
        const returned = () => page.waitForFunction(([url, top]) => location.href === url && Math.abs(document.querySelector("main").getBoundingClientRect().top - top) < 2,
            [address, place], {polling: 100});
        assert.ok(place < 0, `${name} fits on the screen`);
        await view.waitForElementState("hidden");
        await page.goBack();
        await returned();
        await page.reload();
        await returned();
    }
}

/** Prints the duration of each step. With DFS_LONG, the folder has 100,000 entries. @param {Tab} tab */
export async function large({page, see, link, button, type}) {
    const total = process.env.DFS_LONG ? 100000 : 2500, number = total.toLocaleString("en");
    const session = await page.context().newCDPSession(page);
    const cpu = async () => (await session.send("Performance.getMetrics")).metrics.find(({name}) => name === "TaskDuration").value * 1000;
    await session.send("Performance.enable", {timeDomain: "threadTicks"});
    /** @param {string} name @param {() => Promise<unknown>} step */
    const timed = async (name, step) => {
        const used = await cpu(), start = performance.now();
        await step();
        console.log(`${name}: elapsed ${Math.round(performance.now() - start)} ms, CPU time of the page ${Math.round(await cpu() - used)} ms`);
    };
    const shown = (/** @type {string} */ text) => page.waitForFunction((wanted) => document.querySelector("main")?.textContent.includes(wanted), text, {polling: 100});
    mkdirSync("scans/zoo", {recursive: true});
    for (let i = 1; i < total; i++)
        writeFileSync(`scans/scan ${i}`, "");
    run("dfs-client put -q -r scans / && dfs-client admin user add -q lea --here --write /scans");
    await page.goto(run("dfs-client login --user lea"));
    await link("scans").waitFor();
    await timed("all rows", async () => {
        await timed("first rows", () => page.evaluate(() => location.hash = "#/files/scans").then(() => shown("scan 1")));
        await page.locator(".folder > .note").getByText(`${number} items`, {exact: true}).waitFor();
    });
    assert.deepEqual((await page.locator(".lines > a").allInnerTexts()).slice(0, 3), ["zoo", "scan 1", "scan 2"]);
    let rows = "";
    await timed("jump", async () => rows = await scrollToPart(page, 0.7));
    assert.ok(await page.locator("tbody tr").count() < 200);
    await page.evaluate(() => location.hash = "#/links");
    await see("There are no links.");
    await timed("back", () => page.goBack().then(() => expectRows(page, rows)));
    await drawn(page);
    await page.keyboard.press("End");
    await link(`scan ${total - 1}`).waitFor();
    await scrollToPart(page, 0);
    await timed("sort", () => page.locator("th.name button").click().then(() => shown(`scan ${total - 1}`)));
    await timed("select all", () => page.locator("th input").click().then(() => shown(`${number} selected`)));
    if (!process.env.DFS_LONG) {
        const [zip] = await Promise.all([page.waitForEvent("download"), button("Download ZIP").click()]);
        assert.equal(run(`python3 -m zipfile -l '${await zip.path()}' | grep -c 'scan '`), String(total - 1));
    }
    await type(/^Search/, "scan");
    await timed("search", () => page.keyboard.press("Enter").then(() => page.locator(".folder > .note").getByText(`${(total - 1).toLocaleString("en")} matches for`).waitFor({timeout: 900000})));
}
