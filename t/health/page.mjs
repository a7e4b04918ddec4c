// SPDX-License-Identifier: MPL-2.0
// page.mjs LINK FILE CODE: keeps the web interface open, and keeps the codes of its visible conditions in
// FILE. CODE has to appear first in the open page, and then again after a reload.
import assert from "node:assert/strict";
import {renameSync, writeFileSync} from "node:fs";
import {launch} from "../web/browser.mjs";

const [link, file, code] = process.argv.slice(2);
const browser = await launch();
const page = await browser.newPage({ignoreHTTPSErrors: true});
page.setDefaultTimeout(120000);
page.on("pageerror", assert.fail);
browser.on("disconnected", () => process.exit());

await page.goto(link);
for (let reloaded = false; ;) {
    await page.locator("#safety").waitFor();
    await page.locator("#safety > details").evaluate((details) => details.open = true);
    const lines = await page.locator("[data-code]:visible").evaluateAll((all) => all.map((e) => `${e.dataset.code}\n`));
    if (!reloaded && lines.includes(`${code}\n`)) {
        reloaded = true;
        await page.reload();
        continue;
    }
    writeFileSync(`${file}.new`, lines.join(""));
    renameSync(`${file}.new`, file);
    await page.waitForTimeout(1000);
}
