// SPDX-License-Identifier: MPL-2.0
// page.mjs LINK FILE: keeps the web interface open, and keeps the codes of its visible conditions in FILE.
import assert from "node:assert/strict";
import {renameSync, writeFileSync} from "node:fs";
import {createRequire} from "node:module";

const [link, file] = process.argv.slice(2);
const require = createRequire(new URL("../../build-tools/node_modules/", import.meta.url));
const {chromium} = require("playwright-core");
const args = ["--no-sandbox", "--disable-gpu", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"];
const browser = await chromium.launch({executablePath: process.env.CHROMIUM, args});
const page = await browser.newPage({ignoreHTTPSErrors: true});
page.setDefaultTimeout(120000);
page.on("pageerror", assert.fail);
browser.on("disconnected", () => process.exit());

await page.goto(link);
await page.getByRole("link", {name: "Nodes", exact: true}).waitFor();
for (;;) {
    const lines = await page.locator("[data-code]:visible").evaluateAll((all) => all.map((e) => `${e.dataset.code}\n`));
    writeFileSync(`${file}.new`, lines.join(""));
    renameSync(`${file}.new`, file);
    await page.waitForTimeout(1000);
}
