// SPDX-License-Identifier: MPL-2.0
// The browser half of scripts/screenshots: screenshots.mjs LOGIN-LINK DIRECTORY
import {launch} from "./browser.mjs";

const [link = "", directory = ""] = process.argv.slice(2);
const browser = await launch();
const page = await browser.newPage({viewport: {width: 1000, height: 520}, locale: "en-US"});
page.setDefaultTimeout(120000);

await page.goto(link);
await page.locator("#safety").filter({hasText: "Healthy"}).waitFor();
await page.getByRole("link", {name: "projects", exact: true}).click();
const report = page.locator("tr", {hasText: "report.pdf"});
await report.waitFor();
await page.mouse.move(0, 0);
await page.screenshot({path: `${directory}/files.png`});

await report.locator("summary").click();
await report.getByText("Version history").click();
await page.getByText("Current version").waitFor();
await page.screenshot({path: `${directory}/history.png`});

await page.keyboard.press("Escape");
await page.getByRole("link", {name: "Overview"}).click();
await page.getByText(/^Brokers \d/).waitFor();
await page.getByText(/ old$/).waitFor();
await page.screenshot({path: `${directory}/overview.png`, fullPage: true});
await browser.close();
