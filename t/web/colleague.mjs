// SPDX-License-Identifier: MPL-2.0
// Follows a colleague from the invitation link to a restored file.
import assert from "node:assert/strict";
import {run} from "./browser.mjs";

const ODD = "<img src=x> 100% ü&#.txt", FOLDER = "<b>Old & new", PASSWORD = "four plain words ü";

/** @param {import("./browser.mjs").Tab} tab */
export async function colleague({page, width, dialog, button, link, activate, press, see, follow, type, check, checkFirstFile}) {
    const name = `anna${width}`, project = `Survey ${width}`, home = `/projects/${project}`;
    const stored = (/** @type {string} */ path) => run(`dfs-client cat '${home}/${path}'`);
    const select = (/** @type {string} */ entry) => activate(page.getByLabel(`Select ${entry}`, {exact: true}), "Space");
    const bar = page.getByRole("region", {name: "Selection"});
    run(`dfs-client mkdir -p '${home}/${FOLDER}'`);

    await page.goto(run(`dfs-client admin user add -q --web ${name} --write '${home}' --read /handbook`));
    await type(/^New password/, PASSWORD);
    await type(/^Repeat/, "a typing error");
    await press("Set password and log in");
    await see("The two passwords differ.");
    await check("invitation");
    await type(/^Repeat/, PASSWORD);
    await page.keyboard.press("Enter");
    await see("Shared with you");
    await link(name).waitFor();
    assert.deepEqual(await page.getByLabel("Main navigation").getByRole("link").allInnerTexts(), ["Files", "Links", "Snapshots", "Access keys"]);
    assert.deepEqual(await page.locator(".shared a").allInnerTexts(), ["handbook", project]);
    await check("home");

    await follow("handbook");
    await activate(page.getByLabel("Actions for rules.docx"));
    assert.equal(await page.getByText(/^(Upload.*|New folder|Rename|Move|Delete)$/).filter({visible: true}).count(), 0);
    await check("read-only");

    await follow("Files");
    await follow(project);
    await see("Quota of /projects: 1 GiB free");
    const [chooser] = await Promise.all([page.waitForEvent("filechooser"), press("Upload files")]);
    await chooser.setFiles([ODD, "budget.csv"].map((file) => ({name: file, mimeType: "text/plain", buffer: Buffer.from(file)})));
    await see("2 items uploaded");
    await press("Cancel all and close");
    await select(ODD);
    await select("budget.csv");
    await checkFirstFile();
    await check("files");
    await press("Copy", bar);
    await check("picker");
    await press(FOLDER, dialog);
    await see("There are no subfolders.");
    await press("Copy here");
    await see("Copied 2 items");
    assert.equal(stored(`${FOLDER}/${ODD}`), ODD);

    await type(/^Search/, "Ü&");
    await page.keyboard.press("Enter");
    await see("2 matches");
    await check("search");
    await select("all");
    const [zip] = await Promise.all([page.waitForEvent("download"), press("Download ZIP")]);
    assert.equal(run(`python3 -X utf8 -m zipfile -l '${await zip.path()}'`).split(ODD).length, 3);
    await follow(`in ${home}/${FOLDER}`);
    await activate(link(ODD));
    assert.equal(await dialog.locator("pre").innerText(), ODD);
    assert.equal(await page.locator(":is(main, dialog, #messages) :is(img, b)").count(), 0);
    await check("text");
    await page.keyboard.press("Escape");

    await select("all");
    await press("Delete", bar);
    await press("Delete items");
    await see("This folder is empty.");
    if (await button("More").isVisible())
        await press("More");
    await press("Show deleted");
    await select(ODD);
    await press("Restore", bar);
    await see("1 deleted item in");
    await press("Show deleted");
    await link(ODD).waitFor();
    assert.equal(stored(`${FOLDER}/${ODD}`), ODD);
    await check("restored");
    await activate(page.getByLabel(`Actions for ${ODD}`));
    await press("Version history");
    await dialog.getByText(name).first().waitFor();
    await check("history");
    await page.keyboard.press("Escape");

    await follow("Access keys");
    await press("Create access key");
    await type("Limit access to folder", "/handbook");
    await press("Create", dialog);
    await dialog.getByText("Select “Read-only”").waitFor();
    assert.equal(await page.getByLabel("Limit access to folder").inputValue(), "/handbook");
    await check("error");
    await press("Cancel", dialog);
    await press("Create access key");
    await page.evaluate(() => localStorage.clear()); /* only the cookie remains */
    await press("Create", dialog);
    await type("Password", "a typing error");
    await press("Confirm");
    await see("The password is wrong.");
    await check("confirm");
    await type("Password", PASSWORD);
    await press("Confirm");
    await see("Copy the secret access key now.");
    assert.equal(await page.getByRole("alert").count(), 0);
    await check("keys");
    await follow("Snapshots");
    await check("snapshots");
    await follow("monday");
    await check("snapshot");

    await follow(name);
    await type("Current password", PASSWORD);
    await type(/^New password/, `new ${PASSWORD}`);
    await type(/^Repeat/, `new ${PASSWORD}`);
    await press("Change password");
    await see("Your password was changed");
    await check("account");
    await press("Log out");
    await type("User name", name.toUpperCase());
    await type("Password", PASSWORD);
    await press("Log in");
    await see("The user name or the password is wrong.");
    await check("login");
    await type("Password", `new ${PASSWORD}`.normalize("NFD"));
    await press("Log in");
    await see("Shared with you");
    await page.evaluate(() => location.hash = "#/servers");
    await see("Only administrators can open this page.");
    run(`dfs-client admin user disable ${name}`);
    await button("Log in").waitFor();
}
