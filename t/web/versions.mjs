// SPDX-License-Identifier: MPL-2.0
// Checks the bucket /web of t/6580-versions.t in a browser: versions.mjs LOGIN-LINK
import assert from "node:assert/strict";
import {readFileSync} from "node:fs";
import {launch} from "./browser.mjs";

const browser = await launch();
const page = await browser.newPage({viewport: {width: 1000, height: 700}, locale: "en-US"});
page.setDefaultTimeout(120000);

await page.goto(process.argv[2] ?? "");
await page.getByRole("link", {name: "web", exact: true}).click();
await page.getByRole("button", {name: "Bucket settings"}).click();
await page.getByText("<i>rule").waitFor();
await page.getByText("Deletes noncurrent versions after 90 days").waitFor();
await page.getByRole("dialog").getByRole("button", {name: "Close"}).click();

await page.getByRole("button", {name: "All versions"}).click();
const items = page.getByRole("dialog").getByRole("listitem");
await items.nth(1).getByText("<b>a &+%.txt").waitFor();
await page.screenshot({path: "versions.png"});
const [file] = await Promise.all([page.waitForEvent("download"), items.nth(1).getByRole("link", {name: "Download"}).click()]);
assert.equal(readFileSync(await file.path(), "utf8"), "two\n");

await items.first().getByRole("button", {name: "Delete"}).click();
await page.getByRole("button", {name: "Delete delete marker"}).click();
await items.first().getByText("Current version").waitFor();
await page.getByRole("link", {name: "<b>a &+%.txt"}).waitFor({state: "attached"});
await browser.close();
