// SPDX-License-Identifier: MPL-2.0
// usage: uploader.mjs LOGIN-LINK FOLDER
// Uploads small and large files through one page until the file "stop" exists. Prints a line of sha256sum
// for each file that the page reports as uploaded, and fails if the page needs any help from its user.
import assert from "node:assert/strict";
import {createHash, randomBytes} from "node:crypto";
import {existsSync, rmSync, writeFileSync} from "node:fs";
import {setTimeout} from "node:timers/promises";
import {launch} from "./browser.mjs";

const [link = "", folder = ""] = process.argv.slice(2);
const browser = await launch(new URL(link).hostname);
const page = await browser.newPage({ignoreHTTPSErrors: true, locale: "en-US"}), box = page.locator("#uploads");
page.setDefaultTimeout(600000);
await page.goto(link);
await page.getByRole("link", {name: folder}).first().click();
await page.waitForURL(new RegExp(folder));

// If the file "hold" exists, a large upload creates "held" after its first slice, and waits for the test.
await page.route(/upload\?.*offset=[1-9]/, async (route) => {
    if (existsSync("hold"))
        writeFileSync("held", "");
    while (existsSync("hold"))
        await setTimeout(100);
    await route.continue();
});

for (let n = 1; !existsSync("stop"); n++) {
    const name = `file-${n}`, bytes = randomBytes(existsSync("hold") ? 9 << 20 : 200000);
    writeFileSync(name, bytes);
    await page.locator("input[type=file]:not([webkitdirectory])").setInputFiles(name);
    await box.getByText(new RegExp(`^${n} items? uploaded|uploads? failed|a decision`)).waitFor();
    assert.doesNotMatch(await box.innerText(), /failed|a decision/);
    console.log(`${createHash("sha256").update(bytes).digest("hex")}  ${name}`);
    rmSync(name);
    await setTimeout(2000);
}
await browser.close();
