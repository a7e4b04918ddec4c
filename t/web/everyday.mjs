// SPDX-License-Identifier: MPL-2.0
// Checks names, previews and live updates in a folder, and the views of groups and of the audit log.
import assert from "node:assert/strict";
import {run} from "./browser.mjs";

/** @typedef {import("./browser.mjs").Tab} Tab */

/** @param {import("./browser.mjs").Locator} input */
const suggestions = (input) => input.evaluate(({list}) => [...list.options].map(({value}) => value));

/** @param {Tab} tab */
export async function folder({page, dialog, see, link, button, follow, type, check}) {
    const choose = (/** @type {string} */ name, /** @type {string} */ action) => page.getByLabel(`Actions for ${name}`, {exact: true}).click().then(() => button(action).click());
    const polled = () => page.waitForResponse(/api\/1\/status/);
    run("dfs-client mkdir -p /team/Bücher && dfs-client admin user add -q hana --here && dfs-client share --manage /team hana && dfs-client admin group add readers hana");
    for (const name of ["a.txt", "b.bin", "c.txt", "budget.xlsx"])
        run(`dfs-client put - /team/${name}`, `text of ${name}`);
    await page.goto(run("dfs-client login --user hana"));
    await follow("team");

    await choose("budget.xlsx", "Rename");
    await page.keyboard.insertText("Plan");
    await page.keyboard.press("Enter");
    await link("Plan.xlsx").waitFor();
    await choose("Plan.xlsx", "Rename");
    await page.keyboard.insertText("PLAN");
    await page.keyboard.press("Enter");
    await choose("PLAN.xlsx", "Rename");
    await type("Name", "A.TXT");
    await page.keyboard.press("Enter");
    await see("“a.txt” already exists.");
    await check("twin");
    await page.keyboard.press("Escape");
    await see("Choose another name.");
    await button("Cancel").click();
    await button("More").click();
    await button("New folder").click();
    await type("Name", "Bücher".normalize("NFD"));
    await page.keyboard.press("Enter");
    await button("Keep both").click();
    await dialog.first().waitFor({state: "detached"});
    assert.equal(run("dfs-client ls /team").normalize("NFC").split(/\s+/).sort().join(" "), "Bücher/ Bücher/ PLAN.xlsx a.txt b.bin c.txt");

    await link("a.txt").click();
    await see("text of a.txt");
    await button("Next").click();
    await see("text of c.txt");
    await dialog.getByRole("button", {name: "Next", disabled: true}).waitFor();
    await check("preview");
    await page.keyboard.press("ArrowLeft");
    await see("text of a.txt");
    await page.goBack();
    await dialog.waitFor({state: "detached"});
    assert.match(page.url(), /#\/files\/team$/);
    await link("c.txt").click();
    await button("Close", dialog).click();
    await page.waitForFunction(() => !history.state.preview);

    // A colleague's file waits for the end of a selection, and its requests do not count as actions.
    await page.getByLabel("Select a.txt").check();
    run("dfs-client put - /team/new.txt", "new");
    for (let i = 0; i < 3; i++)
        await polled();
    assert.equal(await link("new.txt").count(), 0);
    const listed = page.waitForRequest(/api\/1\/list/);
    await button("Clear the selection").click();
    await link("new.txt").waitFor();
    assert.match((await listed).url(), /passive=yes/);

    await page.goBack();
    await see("Shared with you");
    await follow("All files");
    await choose("team", "Sharing and quota");
    const names = await suggestions(dialog.getByLabel("User or group"));
    assert.deepEqual(["everyone", "hana", "readers"].filter((name) => !names.includes(name)), []);
}

/** @param {Tab} tab */
export async function people({page, dialog, see, button, follow, type, press, check}) {
    const members = () => JSON.parse(run("dfs-client admin group list --json")).find(({name}) => name === "Büro sales")?.members, rows = page.locator("tbody tr");
    const card = (/** @type {string} */ text, within = page) => within.locator("li", {hasText: text});
    run("dfs-client admin user add -q ida --here --write / && dfs-client admin user add -q jürgen@example.com --here && dfs-client key add --s3 --owner ida scanner");
    await page.goto(run("dfs-client login"));
    await follow("Access keys");
    await card("scanner").getByText("Owner: ida").waitFor();
    await follow("Users");
    await follow("Groups");
    await press("Create group");
    await type("Name", "Büro sales");
    await type("First member", "nobody & co");
    await press("Create", dialog);
    await dialog.getByRole("alert").getByText("nobody & co").waitFor();
    await type("First member", "ida");
    await press("Create", dialog);
    await card("ida", dialog).waitFor();
    assert.deepEqual((await suggestions(page.getByLabel("User name"))).filter((name) => /^(ida|jürgen@example.com)$/.test(name)), ["jürgen@example.com"]);
    await type("User name", "jürgen@example.com");
    await page.keyboard.press("Enter");
    await card("jürgen@example.com", dialog).waitFor();
    assert.deepEqual(members(), ["ida", "jürgen@example.com"]);
    await check("members");
    await press("Remove", card("ida", dialog));
    await card("ida", dialog).waitFor({state: "detached"});
    await press("Remove", card("jürgen@example.com", dialog));
    await see("jürgen@example.com is the last member");
    await press("Cancel");
    await press("Close", dialog);
    await press("Create group");
    await type("Name", "BÜRO Sales");
    await type("First member", "ida");
    await press("Create", dialog);
    await see("The group Büro sales already exists.");
    await press("Cancel");
    await card("Büro sales").getByText("1 member").waitFor();
    await check("groups");
    assert.deepEqual(members(), ["jürgen@example.com"]);
    await press("Delete", card("Büro sales"));
    await press("Delete group");
    await card("Büro sales").waitFor({state: "detached"});
    assert.equal(members(), undefined);

    await follow("Audit log");
    const records = JSON.parse(run("dfs-client admin audit --json")).reverse().map(({what}) => what);
    assert.deepEqual(await rows.locator("td:last-child").allTextContents(), records.slice(0, 100));
    await button("Older").click();
    await see(`101–${records.length} of ${records.length} records`);
    assert.deepEqual(await rows.locator("td:last-child").allTextContents(), records.slice(100));
    await follow("Groups");
    await page.goBack();
    await see(`101–${records.length} of ${records.length} records`);
    assert.deepEqual(await rows.locator("td:last-child").allTextContents(), records.slice(100));
    await button("Newer").click();
    await see("1–100 of");
    await type("User or text", "SALES");
    await press("Filter");
    await see("1–4 of 4 records");
    await check("audit");
    await page.reload();
    await see("1–4 of 4 records");
    await page.getByLabel("To", {exact: true}).fill("2017-03-04T05:06");
    await button("Filter").click();
    await see("No records match.");
}
