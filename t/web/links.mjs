// SPDX-License-Identifier: MPL-2.0
// Checks that the page shows the public URLs: links.mjs LOGIN-LINK WEB-URL S3-URL
import {launch, openTab, run} from "./browser.mjs";

const [link, web, s3] = process.argv.slice(2);
const browser = await launch();
try {
    const {page, dialog, press, follow, type, see} = await openTab(browser, "admin", 1280);
    run("dfs-client put - /linked", "text");
    await page.goto(link);
    await follow("Users");
    await press("Add user");
    await type("Name", "ben");
    await press("Add", dialog);
    await see(`${web}/#invitation=`);
    await page.keyboard.press("Escape");

    await follow("Access keys");
    await press("Create access key");
    await press("Create", dialog);
    await page.getByText(s3).first().waitFor({state: "attached"});

    await page.evaluate(async () => void (await import("./links.js")).createLink({name: "linked", ref: "/linked"}, "file"));
    await press("Create link", dialog);
    await see(`${web}/api/1/shared`);
} finally {
    await browser.close();
}
