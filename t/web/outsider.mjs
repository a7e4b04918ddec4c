// SPDX-License-Identifier: MPL-2.0
// Creates each kind of link in its dialog, and uses it without an account: outsider.mjs LOGIN-LINK
import assert from "node:assert/strict";
import {readFileSync} from "node:fs";
import {launch, openTab, run} from "./browser.mjs";

const PASSWORD = "zwölf unrelated words", ODD = "<b> #1 & 100%+";
const browser = await launch();

/** @param {import("./browser.mjs").Tab} tab @param {string} name @param {string} action @param {Record<string, string>} fields */
async function create({page, dialog, button, check}, name, action, fields) {
    await page.getByLabel(`Actions for ${name}`, {exact: true}).click();
    await button(action).click();
    for (const [label, value] of Object.entries(fields))
        await dialog.getByLabel(label).fill(value);
    await check(`create-${name}`);
    await button("Create link", dialog).click();
    const url = await dialog.locator("pre").innerText();
    await button("Close", dialog).click();
    return url;
}

/** @param {import("./browser.mjs").Tab} tab @param {string | RegExp} name @returns {Promise<Buffer>} */
async function download({page}, name) {
    const [file] = await Promise.all([page.waitForEvent("download"), page.getByRole("link", {name}).click()]);
    return readFileSync(await file.path());
}

/** @param {import("./browser.mjs").Tab} tab @param {string} url */
async function browse(tab, url) {
    const {page, see, link, button, check} = tab;
    await page.goto(url);
    await see("The first 1,000 items");
    await check("folder");
    await button("Show more").click();
    await see("1,101 items");
    await link(ODD).click();
    assert.equal(String(await download(tab, /^Minutes/)), "text\n");
    assert.equal((await download(tab, "Download all as ZIP")).subarray(0, 2).toString(), "PK");
    await check("subfolder");
    await link("photos").click();
    await see("IMG 1.jpg");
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
    await owner.button("Revoke link", owner.dialog).click();
    await owner.button("Revoke link", owner.dialog).waitFor({state: "detached"});
    await desktop.page.reload();
    await desktop.see("This link has expired or is not valid.");
    await desktop.check("revoked");
} finally {
    await browser.close();
}
