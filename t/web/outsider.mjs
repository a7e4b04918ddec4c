// SPDX-License-Identifier: MPL-2.0
// Creates each kind of link in its dialog, and uses it without an account: outsider.mjs LOGIN-LINK
import assert from "node:assert/strict";
import {readFileSync} from "node:fs";
import {drawn, launch, openTab, run} from "./browser.mjs";

const PASSWORD = "zwölf unrelated words", ODD = "<b> #1 & 100%+";
const browser = await launch();

/** @param {import("./browser.mjs").Tab} tab @param {string} name @param {string} action @param {Record<string, string>} fields */
async function create({page, dialog, button, check}, name, action, fields) {
    await page.getByLabel(`Actions for ${name}`, {exact: true}).click();
    await button(action).click();
    for (const [label, value] of Object.entries(fields))
        await dialog.getByLabel(label).fill(value);
    await dialog.getByLabel("Expires after").selectOption("2 weeks");
    await check(`create-${name.split(" ")[0].replace("<b>", "plain")}`);
    await button("Create link", dialog).click();
    const url = await dialog.locator("pre").innerText();
    await button("Close", dialog).click();
    await page.locator("tr", {hasText: name}).getByTitle("Shared by a link").waitFor();
    return url;
}

/** @param {import("./browser.mjs").Tab} tab @param {string | RegExp} name @returns {Promise<Buffer>} */
async function download({page}, name) {
    const [file] = await Promise.all([page.waitForEvent("download"), page.getByRole("link", {name}).click()]);
    return readFileSync(await file.path());
}

/** @param {import("./browser.mjs").Tab} tab @param {string} url */
async function browse(tab, url) {
    const {page, see, link, check} = tab;
    await page.goto(url);
    await see(/^1,101 items$/);
    assert.deepEqual((await page.locator("tbody a").allInnerTexts()).slice(0, 3), [ODD, "IMG 1.jpg", "IMG 2.jpg"]);
    await check("folder");
    await link(ODD).click();
    assert.equal(String(await download(tab, /^Minutes/)), "text\n");
    assert.equal((await download(tab, "Download all as ZIP")).subarray(0, 2).toString(), "PK");
    await check("subfolder");
    await link("photos").click();
    await see(/^1,101 items$/);
    await drawn(page);
    await page.keyboard.press("End");
    await link("IMG 1100.jpg").waitFor();
    await page.goBack();
    await see(/^1 item$/);
    await page.goForward();
    await link("IMG 1100.jpg").waitFor();
}

/** Returns what the API lets a visitor do with URL, in the words of the page of links. @param {string} url */
async function abilities(url) {
    const visitor = await browser.newContext(), {origin, hash} = new URL(url), {request} = visitor;
    const address = (/** @type {string} */ route, more = "") => `${origin}/api/1/${route}?${hash.slice(1)}${more}`;
    const works = async (/** @type {string} */ target) => (await request.get(target)).ok();
    await request.post(address("login/link"), {headers: {"X-Dfs": "1"}, data: {password: PASSWORD}});
    const found = [await works(hash ? address("shared/file", "&path=/") : url) && "download the file",
        await works(address("shared/list", "&path=/")) && await works(address("shared/archive", "&path=/")) && "browse the folder and download its files",
        (await request.put(address("shared/file", "&name=probe"), {data: "probe"})).ok() &&
            `add files to the folder${await works(address("shared/file", "&path=/probe")) ? "" : ", but not see or replace any"}`];
    await visitor.close();
    return found.filter(Boolean).join(" and ");
}

/** Copies each link from the page of links, compares its label with its abilities, and revokes it.
 * @param {import("./browser.mjs").Tab} owner @param {import("./browser.mjs").Tab} visitor @param {Record<string, string>} urls by path */
async function manage({page, button, link, follow, see, check}, visitor, urls) {
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    run("dfs-client --user anna key add --s3 --dir /team download-link-0123abcd");
    await follow("Access keys");
    assert.deepEqual(await page.locator(".keys strong").allInnerTexts(), ["download-link-0123abcd"], "only the key that is no link");
    await follow("Links");
    assert.deepEqual(await page.locator(".keys strong").allInnerTexts(), Object.keys(urls));
    assert.doesNotMatch(await page.locator("main").innerText(), /download-link-/);
    await check("links");
    await page.setViewportSize({width: 1200, height: 800});
    await check("links-desktop");
    for (const [path, url] of Object.entries(urls)) {
        const item = page.locator("li", {has: link(path)});
        await button("Copy", item).click();
        await button("Copied", item).waitFor();
        const copy = await page.evaluate(() => navigator.clipboard.readText());
        assert.equal(/Visitors can (.*?) ·/.exec(await item.innerText())?.[1], await abilities(copy), path);
        await button("Revoke", item).click();
        await button("Revoke link").click();
        await item.waitFor({state: "detached"});
        assert.deepEqual([await abilities(url), await abilities(copy)], ["", ""]);
        await visitor.page.goto("about:blank");
        await visitor.page.goto(url);
        await visitor.page.locator(".login", {hasText: "has expired or is not valid."}).waitFor();
        assert.equal(await visitor.page.locator(".login").evaluate((card) => getComputedStyle(card).borderTopStyle), "solid");
        await visitor.check(`revoked-${path.split("/").at(-1).length}`);
    }
    await see("There are no links.");
}

/** @param {import("./browser.mjs").Tab} tab @param {string} url */
async function unlock({page, type, press, see, check}, url) {
    await page.goto(url);
    await type("Password", "another password");
    await press("Open");
    await see("The password is wrong.");
    await check("password");
    await type("Password", PASSWORD.normalize("NFD"));
    await press("Open");
}

/** @param {import("./browser.mjs").Tab} tab @param {string} url @param {number} n */
async function send(tab, url, n) {
    const file = (/** @type {string} */ name, /** @type {number} */ bytes) => ({name, mimeType: "text/plain", buffer: Buffer.alloc(bytes, "x")});
    await unlock(tab, url);
    await tab.see("Send files to “inbox”");
    await tab.page.locator("input[type=file]").setInputFiles([file("video.mp4", 2 << 20), ...Array.from({length: n}, (_, i) => file(`scan ${i} <i>.pdf`, 100))]);
    await tab.page.getByText(`${n} files sent. 1 file failed.`, {exact: true}).waitFor();
    await tab.see("This file has 2 MiB, but the link accepts only");
    await tab.check("upload");
}

try {
    const owner = await openTab(browser, "owner", 375);
    run("dfs-client --user anna put - /team/offer.pdf", "offer");
    await owner.page.goto(process.argv[2]);
    await owner.page.getByRole("link", {name: "team"}).first().click();
    const folder = await create(owner, "photos", "Share a link", {});
    const file = await create(owner, "offer.pdf", "Share a link", {Password: PASSWORD});
    const inbox = await create(owner, "inbox", "Request files", {"Password": PASSWORD, "Total size limit": "1 MiB"});
    run(`dfs-client --user anna put - '/team/${ODD}.txt'`, "plain");
    const plain = await create(owner, `${ODD}.txt`, "Share a link", {});
    for (const {expires} of JSON.parse(run("dfs-client --user anna key list --json")))
        assert.equal(Math.round((Date.parse(expires) - Date.now()) / 86400000), 14);
    await owner.check("marks");

    const desktop = await openTab(browser, "outsider", 1200), phone = await openTab(browser, "outsider", 375);
    const many = process.env.DFS_SCREENSHOTS ? 200 : 3;
    for (const tab of [desktop, phone]) {
        await browse(tab, folder);
        await send(tab, inbox, many);
    }
    assert.equal(run("dfs-client ls /team/inbox").split("\n").filter((name) => name.endsWith("<i> (2).pdf")).length, many);
    await unlock(phone, file);
    assert.equal(String(await download(phone, "Download")), "offer");
    await phone.check("file");

    await owner.page.getByLabel("Actions for inbox").click();
    await owner.button("Sharing and quota").click();
    await owner.see(`of 1 MiB, and ${2 * many} of 1,000 files`);
    await owner.check("listed");
    await owner.see("Can read its contents, add items, change and delete its contents, delete the folder itself");
    await owner.button("Close", owner.dialog).click();
    await owner.follow("inbox");
    await owner.page.getByLabel("Actions for scan 0 <i>.pdf").click();
    await owner.button("Version history").click();
    await owner.see("by upload link");
    await owner.button("Close", owner.dialog).click();
    await manage(owner, phone, {[`/team/${ODD}.txt`]: plain, "/team/inbox": inbox, "/team/offer.pdf": file, "/team/photos": folder});
} finally {
    await browser.close();
}
