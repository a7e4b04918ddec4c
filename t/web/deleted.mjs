// SPDX-License-Identifier: MPL-2.0
// Finds, downloads and restores deleted files as the user anna of t/5355-web-search.t.
import assert from "node:assert/strict";
import {readFileSync} from "node:fs";
import {launch, openTab, run} from "./browser.mjs";

const browser = await launch();
try {
    for (const [width, number] of [...process.env.DFS_LONG ? [[1200, 217]] : [], [375, 218]]) {
        const {page, button, link, activate, press, see, type, check} = await openTab(browser, "anna", width);
        const name = `Angebot Müller ${number}.txt`;
        const search = (/** @type {string} */ text) => type(/^Search/, text).then(() => page.keyboard.press("Enter"));
        await page.goto(run("dfs-client login --user anna"));
        await see("Shared with you");
        await page.evaluate(() => location.hash = "#/files/team/docs");
        await page.getByRole("searchbox").waitFor();
        if (await button("More").isVisible())
            await press("More");
        await press("Show deleted");
        await see(/^30\d deleted items in this folder and its subfolders\.$/);
        await see("From the snapshot of");
        assert.equal(await page.locator("main b").count(), 0);
        await check("deleted");

        await search(`muller ${number}`);
        await see(`1 deleted item for “muller ${number}”`);
        await see("in /team/docs/Offers 2024/Customers in the north");
        await check("deleted-search");
        await activate(page.getByLabel(`Actions for ${name}`));
        const [download] = await Promise.all([page.waitForEvent("download"), activate(link("Download"))]);
        assert.equal(readFileSync(await download.path(), "utf8"), `${number}\n`);
        await activate(page.getByLabel(`Actions for ${name}`));
        await press("Restore");
        await see("0 deleted items");
        await press("Show deleted");
        await see("1 match for");
        await link(name).waitFor();
        await check("search");
        await page.close();
    }
} finally {
    await browser.close();
}
