// SPDX-License-Identifier: MPL-2.0
// usage: domain.mjs URL USER PASSWORD FILE TEXT
// Logs in with the password of the domain, and opens FILE in /office/files, which must show TEXT. Then it
// prints "opened", and reloads the page until it asks for a login again.
import assert from "node:assert/strict";
import {setTimeout} from "node:timers/promises";
import {launch} from "./browser.mjs";

const [url = "", user = "", password = "", file = "", text = ""] = process.argv.slice(2);
const browser = await launch(new URL(url).hostname);
const page = await browser.newPage({ignoreHTTPSErrors: true, locale: "en-US"});
const login = page.getByRole("button", {name: "Log in", exact: true});
page.setDefaultTimeout(600000);
await page.goto(url);
await page.getByLabel("User name", {exact: true}).fill(user);
await page.getByLabel("Password", {exact: true}).fill(password);
await login.click();
for (const name of ["office", "files", file])
    await page.getByRole("link", {name, exact: true}).first().click();
assert.equal((await page.getByRole("dialog").locator("pre").innerText()).trim(), text);
await page.keyboard.press("Escape");
console.log("opened");
while (!await login.isVisible()) {
    await page.reload();
    await setTimeout(3000);
}
console.log("logged out");
await browser.close();
