// SPDX-License-Identifier: MPL-2.0
// Checks the Nodes page of the cluster of t/3530-savings.t in a browser: storage.mjs LOGIN-LINK
// If SCREENSHOT is set, the script also saves the page in that file.
import assert from "node:assert/strict";
import {launch} from "./browser.mjs";

const browser = await launch();
const page = await browser.newPage({viewport: {width: 1000, height: 700}, locale: "en-US"});
page.setDefaultTimeout(120000);

await page.goto(process.argv[2] ?? "");
await page.locator("#safety").filter({hasText: "Healthy"}).waitFor();
await page.getByRole("link", {name: "Nodes", exact: true}).click();
await page.locator(".card", {hasText: "w6"}).getByText("1.5 MiB in an S3 bucket").waitFor();
assert.deepEqual(await page.locator(".storage tr", {hasText: "HDD · Erasure-coded"}).locator("td").allInnerTexts(),
    ["6 MiB", "10 MiB", "2 MiB (17%)"]);
await page.getByText("Erasure coding: 0 chunks queued, 0 active, 2 done (6 MiB).").waitFor();

await page.getByRole("button", {name: "What if w2 fails?"}).click();
await page.locator(".card .answer").filter({hasText: /No files would be lost.*2 shards/}).waitFor();
await page.getByLabel("Workers, disks or failure domains").fill("w1, w2 a/w3");
await page.getByRole("button", {name: "What if these fail?"}).click();
await page.getByText("6 MiB in 2 chunks would become unreadable.").waitFor();
if (process.env.SCREENSHOT)
    await page.screenshot({path: process.env.SCREENSHOT, fullPage: true});

await page.setViewportSize({width: 360, height: 700});
assert.ok(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), "the page is too wide for a phone");
await browser.close();
