// SPDX-License-Identifier: MPL-2.0
// A visitor of application.py chooses a photo in Chromium. Prints the result that the page shows.
import {launch} from "../web/browser.mjs";

const browser = await launch();
try {
    const page = await browser.newPage();
    page.setDefaultTimeout(300000);
    page.on("console", message => console.error(message.text()));
    await page.goto(process.argv[2] ?? "");
    await page.setInputFiles("input", {name: "sunset.jpg", mimeType: "image/jpeg", buffer: Buffer.from("a sunset")});
    console.log(await page.textContent("output:not(:empty)"));
} finally {
    await browser.close();
}
