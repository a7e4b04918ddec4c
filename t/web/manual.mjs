// SPDX-License-Identifier: MPL-2.0
// Uses the HTML manual at the width of a phone: manual.mjs DIRECTORY
import assert from "node:assert/strict";
import {pathToFileURL} from "node:url";
import {launch} from "./browser.mjs";

const root = `${pathToFileURL(process.argv[2])}/`;
const browser = await launch();
const page = await browser.newPage({viewport: {width: 375, height: 700}});
const faults = [];
page.setDefaultTimeout(120000);
page.on("request", request => request.url().startsWith(root) || faults.push(`requested ${request.url()}`));
page.on("requestfailed", request => faults.push(`cannot load ${request.url()}`));
page.on("pageerror", error => faults.push(error.message));

async function search(query) {
    await page.getByRole("searchbox").fill(query);
    await page.getByRole("searchbox").press("Enter");
    await page.waitForURL(url => url.searchParams.get("q") === query);
}

async function follow(link, target) {
    await link.first().click();
    await page.waitForURL(root + target);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 375, `${target} is too wide`);
}

await page.goto(`${root}index.html`);
await search("NO_QUORUM");
await follow(page.locator("#results a"), "reference/conditions.html#no_quorum");
await search("max-fill-percent");
await follow(page.locator("#results a"), "man/cluster.cfg.5.html#max-fill-percent");
await follow(page.locator("main").getByRole("link", {name: "dfs-worker(8)"}), "man/dfs-worker.8.html");
await page.goto(`${root}reference/exit-codes.html`);
await follow(page.locator("main").getByRole("link", {name: "dfs_error(3)"}), "man/dfs_error.3.html");

await search("<img/src=x>([");
assert.equal(await page.locator("#summary").textContent(), "Nothing was found.");
await page.getByRole("searchbox").fill("Quotas exceeding");
await page.locator("#results mark", {hasText: "exceeded"}).first().waitFor();
await browser.close();
assert.deepEqual(faults, []);
