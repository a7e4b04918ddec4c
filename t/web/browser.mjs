// SPDX-License-Identifier: MPL-2.0
// Starts the browser of all tests, and provides a tab that is operated with the keyboard alone.
// If DFS_SCREENSHOTS names a directory, it receives a picture of each checked view.
import assert from "node:assert/strict";
import {execSync} from "node:child_process";
import {readFileSync} from "node:fs";
import {createRequire} from "node:module";

/** @typedef {import("playwright-core").Locator} Locator */

const require = createRequire(new URL("../../build-tools/node_modules/", import.meta.url));
const axe = readFileSync(require.resolve("axe-core/axe.min.js"), "utf8");

/** @param {string} command @param {string | Buffer} [input] */
export const run = (command, input) => execSync(command, {encoding: "utf8", input}).trim();

// The locale allows file names that are not ASCII. The disabled features take half of the CPU time of a start.
export const launch = (address = "127.0.0.1") => require("playwright-core").chromium.launch({executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
    timeout: 600000, env: {...process.env, LC_ALL: "C.UTF-8"},
    args: ["--disable-gpu", `--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE ${address}`, "--disable-software-rasterizer",
        "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,PreloadTopChromeWebUI,InitialWebUI,SpareRendererForSitePerProcess"]});

/** Waits until the page has been drawn. Until then, a key scrolls within the previous height. @param {import("playwright-core").Page} page */
export const drawn = (page) => page.evaluate(() => new Promise((resolve) => {
    requestAnimationFrame(() => requestAnimationFrame(resolve));
}));

/** @param {import("playwright-core").Browser} browser @param {string} role @param {number} width */
export async function openTab(browser, role, width) {
    const height = width < 600 ? 667 : 800;
    const page = await (await browser.newContext({viewport: {width, height}, locale: "en-US"})).newPage(), errors = [];
    page.setDefaultTimeout(180000);
    page.on("pageerror", (error) => errors.push(error.stack));
    page.on("console", (message) => message.type() === "error" && !message.text().startsWith("Failed to load") && errors.push(message.text()));
    page.on("request", (request) => /^https?:\/\/(?!127\.0\.0\.1:)/.test(request.url()) && errors.push(`an outside request: ${request.url()}`));

    /** Moves the focus to TARGET with the Tab key. @param {Locator} target */
    async function reach(target) {
        await target.waitFor();
        const element = await target.elementHandle();
        for (let presses = 0; presses < 400; presses++) {
            const key = await element.evaluate((e) => !e.isConnected ? "replaced" : e === document.activeElement ? null
                : document.activeElement.compareDocumentPosition(e) & Node.DOCUMENT_POSITION_FOLLOWING ? "Tab" : "Shift+Tab");
            if (!key || key === "replaced")
                return key && reach(target);
            await page.keyboard.press(key);
        }
        assert.fail(`the keyboard cannot reach ${target}`);
    }
    /** @param {Locator} target @param {string} [key] */
    const activate = (target, key = "Enter") => reach(target).then(() => page.keyboard.press(key));
    const button = (/** @type {string} */ name, within = page) => within.getByRole("button", {name, exact: true});
    const link = (/** @type {string} */ name) => page.getByRole("link", {name, exact: true});
    return {
        page, width, button, link, activate, dialog: page.getByRole("dialog"),
        press: (/** @type {string} */ name, within = page) => activate(button(name, within)),
        see: (/** @type {string | RegExp} */ text) => page.getByText(text).first().waitFor(),
        /** Follows a link, and waits for the new view. @param {string} name */
        async follow(name) {
            await reach(link(name));
            const view = await page.locator("#view").elementHandle();
            await page.keyboard.press("Enter");
            await view.waitForElementState("hidden");
        },
        /** @param {string | RegExp} label @param {string} text */
        async type(label, text) {
            await activate(page.getByLabel(label, {exact: true}), "Control+A");
            await page.keyboard.insertText(text);
        },
        /** Checks the layout and the accessibility of the current view. @param {string} name */
        async check(name) {
            if (process.env.DFS_SCREENSHOTS)
                await page.screenshot({path: `${process.env.DFS_SCREENSHOTS}/${width}-${role}-${name}.png`, fullPage: await page.evaluate(() => document.documentElement.scrollHeight < 3000)});
            if (!await page.evaluate(() => "axe" in window))
                await page.evaluate(axe);
            const findings = await page.evaluate(async () => [
                ...[document.documentElement, ...document.querySelectorAll("dialog")].filter((e) => e.scrollWidth > e.clientWidth).map((e) => `${e.tagName} is too wide`),
                ...(await window.axe.run({iframes: false, preload: false, resultTypes: ["violations"]})).violations
                    .filter(({impact}) => impact === "serious" || impact === "critical").map(({id, nodes}) => `${id}: ${nodes[0].html}`)]);
            assert.deepEqual([...errors, ...findings], [], `${name}: ${[...errors, ...findings].join("\n")}`);
        },
        async checkFirstFile() {
            const bottom = await page.locator("tbody .name a").first().evaluate((e) => e.getBoundingClientRect().bottom + scrollY);
            assert.ok(bottom <= height / 2, `the name of the first file ends at pixel ${bottom} of ${height}`);
        },
    };
}

/** @typedef {Awaited<ReturnType<typeof openTab>>} Tab */
