// SPDX-License-Identifier: MPL-2.0
// Logs in through oauth2-proxy and an OpenID provider, and works behind that proxy.
import assert from "node:assert/strict";
import {launch, openTab, run} from "./browser.mjs";

const [url] = process.argv.slice(2), browser = await launch();

async function logIn(subject, width) {
    const tab = await openTab(browser, "sso", width);
    await tab.page.goto(`${url}/#/files/team`);
    await tab.link("Log in with single sign-on").waitFor();
    await tab.check("login");
    await tab.activate(tab.link("Log in with single sign-on"));
    await tab.type("Subject", subject);
    await tab.page.keyboard.press("Enter");
    return tab;
}

try {
    const {page, button, link, press, see, follow, type, check, dialog} = await logIn("auth0|1", 375);
    await link("anna@example.com").waitFor();
    assert.equal(page.url(), `${url}/#/files/team`);
    const [chooser] = await Promise.all([page.waitForEvent("filechooser"), press("Upload files")]);
    await chooser.setFiles({name: "a b;c.txt", mimeType: "text/plain", buffer: Buffer.from("through the proxy")});
    await see("1 item uploaded");
    assert.equal(run("dfs-client cat '/team/a b;c.txt'"), "through the proxy");

    // The session ends before an upload, which continues after a login in another tab.
    const [second] = await Promise.all([page.waitForEvent("filechooser"), press("Upload files")]);
    await page.route(/api\/1\/status/, () => null); /* the page must not notice it first */
    await page.context().clearCookies({name: /^dfs_/});
    await second.setFiles({name: "later.txt", mimeType: "text/plain", buffer: Buffer.from("after a pause")});
    const [helper] = await Promise.all([page.context().waitForEvent("page"), link("Log in with another tab").click()]);
    await page.unrouteAll();
    await helper.getByRole("link", {name: "Log in with single sign-on"}).click();
    await helper.getByRole("link", {name: "anna@example.com"}).waitFor();
    await helper.close();
    await link("later.txt").waitFor();
    assert.equal(run("dfs-client cat /team/later.txt"), "after a pause");

    await follow("anna@example.com");
    await see("You log in with your organization's account.");
    await check("account");

    // A new key needs a recent login, which another tab provides.
    await page.evaluate(() => localStorage.clear());
    await follow("Access keys");
    await press("Create access key");
    await type("Name", "backup");
    await page.keyboard.press("Enter");
    // That login ends the old session first. A poll in this gap must not close the dialogs.
    await button("Log in again", dialog).waitFor();
    await Promise.all([page.waitForResponse((response) => response.status() === 401),
        page.route(/api\/1\/status/, (route) => route.fulfill({status: 401}), {times: 1})]);
    const [other] = await Promise.all([page.waitForEvent("popup"), press("Log in again", dialog)]);
    await other.getByRole("link", {name: "anna@example.com"}).waitFor();
    await other.close();
    await press("Continue", dialog);
    await see(/secret/i);
    await page.waitForFunction(async () => (await (await fetch("api/1/keys")).text()).includes("backup"));

    // The suggested name of a key is valid for any name of its owner.
    run("dfs-client admin user rename anna@example.com 'Änna Berg'");
    await page.reload();
    await link("Änna Berg").waitFor();
    await press("Create access key");
    await press("Create", dialog);
    await see("Access key “Anna-Berg-key-2” created");
    run("dfs-client admin user rename 'Änna Berg' anna@example.com");

    await (await logIn("auth0|2", 1200)).see("Give an administrator your ID: auth0|2");
    run("dfs-client admin user disable anna@example.com");
    await link("Log in with single sign-on").waitFor();
    await (await logIn("auth0|1", 1200)).see("You have no account in dfs, or it is disabled.");
} finally {
    await browser.close();
}
