// SPDX-License-Identifier: MPL-2.0
// Runs the journeys of t/5360-web-journeys.t in one browser, or with the argument "everyday", "lists" or "sharing"
// those of t/5365-web-everyday.t, t/5366-web-lists.t or t/5367-web-sharing.t. JOURNEYS selects some by a regular expression.
import {launch, openTab} from "./browser.mjs";
import {colleague} from "./colleague.mjs";
import {content} from "./content.mjs";
import {folder, people} from "./everyday.mjs";
import {failure} from "./failure.mjs";
import {changes, large, pages, permissions, places, steady} from "./lists.mjs";
import {again, relogin} from "./uploads.mjs";

const browser = await launch();
const long = process.env.DFS_LONG ? [[colleague, 1200], [failure, 375]] : [];
const sets = {everyday: [[people, 1200], [again, 1200], [relogin, 375], [folder, 375]],
    lists: [[places, 375], ...process.env.DFS_LONG ? [[places, 1200]] : [], [steady, 375], [large, 1200]],
    sharing: [[permissions, 1200], [changes, 375], [pages, 375]]};
for (const [journey, width] of sets[process.argv[2]] ?? [[colleague, 375], [content, 1200], [failure, 1200], ...long]) {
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
    await tab.page.context().close();
}
await browser.close();
