// SPDX-License-Identifier: MPL-2.0
// Checks the encrypted folders of t/5551-gateway-encrypted.t in a browser: encryption.mjs LOGIN-LINK
import assert from "node:assert/strict";
import {launch} from "./browser.mjs";

const browser = await launch();
const page = await browser.newPage({viewport: {width: 1000, height: 700}, locale: "en-US"});
page.setDefaultTimeout(120000);
const upload = page.getByRole("button", {name: "Upload files"});

await page.goto(process.argv[2] ?? "");
await page.getByRole("link", {name: "vault", exact: true}).waitFor();
assert.deepEqual(await page.locator("tr", {hasText: "Encrypted"}).locator(".name a").allInnerTexts(), ["one", "two", "vault"]);

await page.getByRole("link", {name: "one", exact: true}).click();
await page.getByText("The files in this folder are stored encrypted.").waitFor();
assert.equal(await upload.count(), 1);

await page.getByRole("link", {name: "All files"}).click();
await page.getByRole("link", {name: "vault", exact: true}).click();
await page.getByText("This folder is end-to-end encrypted.").waitFor();
assert.equal(await upload.count(), 0);
await browser.close();
