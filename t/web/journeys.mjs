// SPDX-License-Identifier: MPL-2.0
// Runs the journeys of t/5360-web-journeys.t in one browser. JOURNEYS selects some by a regular expression.
import {launch, openTab} from "./browser.mjs";
import {colleague} from "./colleague.mjs";
import {content} from "./content.mjs";
import {failure} from "./failure.mjs";

const browser = await launch();
const long = process.env.DFS_LONG ? [[colleague, 1200], [failure, 375]] : [];
for (const [journey, width] of [[colleague, 375], [content, 1200], [failure, 1200], ...long]) {
    const title = `${journey.name} ${width}`;
    if (!title.match(process.env.JOURNEYS))
        continue;
    const tab = await openTab(browser, journey.name, width);
    try {
        await journey(tab);
        console.log(`${title} passed (${process.uptime().toFixed(1)} s)`);
    } catch (error) {
        console.log(`${await tab.page.locator("body").innerText()}\n${title} failed: ${error.stack}`);
        process.exitCode = 1;
        break;
    }
    await tab.page.close();
}
await browser.close();
