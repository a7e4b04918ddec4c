// SPDX-License-Identifier: MPL-2.0
// Follows an administrator through the failure of a worker.
import assert from "node:assert/strict";
import {run} from "./browser.mjs";

/** @param {import("./browser.mjs").Tab} tab */
export async function failure({page, width, dialog, press, see, follow, type, check, checkFirstFile}) {
    const tile = (/** @type {string} */ name, /** @type {RegExp} */ text) => page.getByRole("region", {name, exact: true}).getByText(text).waitFor();

    await page.goto(run("dfs-client login"));
    await follow("projects");
    await follow("Overview");
    await see("Healthy: no problems.");
    await tile("Capacity", /used on 3 workers/);
    await tile("File backup", /Not scheduled/);
    await tile("Metadata backup", /\d old|seconds? old/);
    await see(/^(HDD|SSD): .* of /);
    await see(/^Brokers [\d.]+ ms/);
    await page.locator(".plot canvas").first().waitFor();
    await check("overview");

    run("dfs-cluster kill office w2 KILL");
    await page.locator("[data-code=WORKER_DEAD]").getByText(/Remedy: .*w2/).waitFor();
    await see("Worker w2: unreachable");
    await tile("Repair", /\d chunks? left/);
    await page.emulateMedia({colorScheme: "dark"});
    await check("degraded");
    await page.emulateMedia({colorScheme: "light"});
    await follow("Nodes");
    await press("What if w1 fails?");
    await see("No files would be lost.");
    await check("nodes");
    await follow("Files");
    await follow("projects");
    await check("files");
    await checkFirstFile();
    run("dfs-cluster start office w2");
    await follow("Overview");
    await see("Worker w2: up");
    await tile("Repair", /Nothing to repair/);
    await see("Healthy: no problems.");

    await follow("Users");
    await press("Add user");
    await type("Name", "admin");
    await page.evaluate(() => localStorage.clear()); /* only the cookie remains */
    await press("Add", dialog);
    await see("it needs a recent login");
    await page.evaluate(async (token) => (await import("./api.js")).call("POST", "login", token), run("dfs-client login").split("=")[1]);
    await press("Continue");
    await dialog.getByRole("alert").getByText(/already/).waitFor();
    await check("error");
    await type("Name", `ben${width}`);
    await press("Add", dialog);
    assert.match(await dialog.locator("pre").innerText(), /^http:\/\/127.0.0.1:\d+\/#invitation=[0-9a-f]{48}$/);
    await check("invitation");
    await page.keyboard.press("Escape");
    await check("users");
    assert.deepEqual(await page.locator("main li", {hasText: "Administrator"}).getByRole("button").allInnerTexts(), ["Invitation link", "Add machine"]);
    await follow("Snapshots");
    await check("snapshots");
    await follow("Access keys");
    await check("keys");
    await follow("admin");
    await check("account");
}
