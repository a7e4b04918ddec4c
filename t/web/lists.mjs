// SPDX-License-Identifier: MPL-2.0
// Checks the list of files: its order, its selection, its place after Back, and a large folder.
import assert from "node:assert/strict";
import {mkdirSync, writeFileSync} from "node:fs";
import {run} from "./browser.mjs";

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
    await page.evaluate((part) => new Promise((drawn) => {
        scrollTo(0, part * document.documentElement.scrollHeight);
        requestAnimationFrame(() => requestAnimationFrame(drawn));
    }), fraction);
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
