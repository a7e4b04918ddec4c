// SPDX-License-Identifier: MPL-2.0
// Administers the cluster of t/5320-web-admin.t in a browser: admin.mjs WIDTH
// If DFS_SCREENSHOTS names a directory, it receives a picture of each view.
import assert from "node:assert/strict";
import {execSync} from "node:child_process";
import {launch} from "./browser.mjs";

const browser = await launch();
const width = Number(process.argv[2]);
const page = await browser.newPage({viewport: {width, height: 700}, locale: "en-US"});
page.setDefaultTimeout(60000);
page.on("pageerror", assert.fail);

const run = (command) => execSync(command, {encoding: "utf8"}).trim();
const dialog = page.getByRole("dialog");
const press = (name, within = page) => within.getByRole("button", {name, exact: true}).click();
const follow = (name) => page.getByRole("link", {name, exact: true}).click();
async function fits(name) {
    assert.ok(await page.locator("html").evaluate((root) => root.scrollWidth) <= width, `${name} is too wide`);
    if (process.env.DFS_SCREENSHOTS)
        await page.screenshot({path: `${process.env.DFS_SCREENSHOTS}/${width}-${name}.png`});
}

await page.goto(run("dfs-client login"));
await follow("Users");
await press("Add user");
await dialog.getByLabel("Name").fill("ben");
await press("Add", dialog);
await press("Close", dialog);
await press("Add machine", page.locator("li", {hasText: "ben"}));
const config = `--config ben${width}/cluster.cfg`;
run(`${await dialog.locator("pre").innerText()} ${config}`);
await fits("invitation");
await press("Close", dialog);
await fits("users");

await follow("Files");
await page.getByLabel("Actions for docs").click();
await press("Sharing and quota");
await dialog.getByLabel("User or group").fill("bne");
await press("Share", dialog);
await dialog.getByRole("alert").getByText("bne").waitFor();
await dialog.getByLabel("User or group").fill("ben");
await dialog.getByLabel("Permission", {exact: true}).selectOption("write");
await press("Share", dialog);
await dialog.getByRole("button", {name: "Revoke"}).waitFor();
run(`echo original | dfs-client put ${config} - '/docs/<b>.txt'`);
await dialog.getByLabel("New quota").fill("1.5 GB");
await press("Set quota", dialog);
await dialog.getByRole("button", {name: "Remove quota"}).waitFor();
assert.match(run("dfs-client quota --json /docs"), /1500000000/);
await fits("sharing");
await press("Remove quota", dialog);
await dialog.getByText("no size limit").waitFor();
await press("Revoke", dialog);
await dialog.getByText("not shared").waitFor();
await press("Close", dialog);

await follow("docs");
await page.getByLabel("Actions for <b>.txt").click();
await press("Share a link");
await press("Create link", dialog);
assert.equal(run(`curl -sf '${await dialog.locator("pre").innerText()}'`), "original");
await fits("link");
await press("Close", dialog);
await page.getByLabel("Actions for <b>.txt").click();
await press("Who has access");
await dialog.getByText("Download link from admin").waitFor();
await fits("who");
await press("Revoke", dialog);
await press("Revoke link");
await dialog.getByText("Download link from admin").waitFor({state: "detached"});
await press("Close", dialog);

await follow("Snapshots");
await press("Create snapshot");
await dialog.getByLabel("Name").fill("monday");
await press("Create", dialog);
await page.getByRole("link", {name: "monday"}).waitFor();
await fits("snapshots");
run("echo changed | dfs-client put - '/docs/<b>.txt' && dfs-client mv --allow-plaintext /docs/other /moved");
await follow("monday");
await follow("docs");
await page.getByRole("link", {name: "other"}).waitFor();
await fits("browse");
await follow("Snapshot monday");
await press("Restore", page.locator("tr", {hasText: "docs"}));
await dialog.getByText("recovers 1 deleted item, reverts 1 changed item").waitFor();
await press("Restore", dialog);
await page.getByText("Restored “docs”").waitFor();
assert.equal(run("dfs-client cat '/docs/<b>.txt'"), "original");
await follow("Snapshots");
await press("Delete", page.locator("li", {hasText: "monday"}));
await press("Delete snapshot", dialog);
await page.getByRole("link", {name: "monday"}).waitFor({state: "detached"});

await follow("Users");
const ben = page.locator("li", {hasText: "ben"});
await press("Disable", ben);
await press("Disable user", dialog);
await ben.getByText("Disabled").waitFor();
await press("Remove", ben);
await press("Remove user", dialog);
await ben.waitFor({state: "detached"});
await browser.close();
