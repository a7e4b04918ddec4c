// SPDX-License-Identifier: MPL-2.0
// Uploads folders again, with conflicts, twins of names, failures and an ended login.
import assert from "node:assert/strict";
import {randomBytes} from "node:crypto";
import {mkdirSync, utimesSync, writeFileSync} from "node:fs";
import {run} from "./browser.mjs";

/** @typedef {import("./browser.mjs").Tab} Tab */

const FILES = process.env.DFS_LONG ? 300 : 15, OLD = new Date("2017-03-04T05:06:07Z"), PASSWORD = "four plain words";

/** @param {string} path @param {string | Buffer} bytes @param {Date} [date] */
function write(path, bytes, date = OLD) {
    mkdirSync(path.replace(/[^/]*$/, "."), {recursive: true});
    writeFileSync(path, bytes);
    utimesSync(path, date, date);
}

/** @param {Tab} tab */
function controls({page, button}) {
    const box = page.locator("#uploads");
    return {box, all: (/** @type {string} */ name) => button(name, box.getByRole("group")).click(),
        upload: (/** @type {string} */ folder) => page.locator("input[webkitdirectory]").setInputFiles(folder),
        /** @param {string} title */
        async finish(title) {
            await box.getByText(title, {exact: true}).waitFor();
            await button("Cancel all and close").click();
        }};
}

/** @param {Tab} tab */
export async function again(tab) {
    const {page, see, button, follow, check} = tab, {box, all, upload, finish} = controls(tab);
    const stored = (/** @type {string} */ name) => run(`dfs-client cat '/work/set/${name}'`), large = randomBytes(9 << 20), puts = [];
    const isIdentical = () => run("rm -rf back && dfs-client get -q -r /work/set back && diff -r set back");
    for (let i = 3; i < FILES; i++)
        write(`set/${i % 2 ? "" : "sub/"}${i}.txt`, `old ${i}`);
    write("set/large.bin", large);
    write("set/empty", "");
    write("set/Kündigung.txt", "letter");
    run("dfs-client mkdir /work && dfs-client admin user add -q erna --here --write /work");
    await page.goto(run("dfs-client login --user erna"));
    await follow("work");
    await upload("set");
    await finish(`${FILES} items uploaded`);
    for (const name of ["3.txt", "large.bin"])
        assert.match(JSON.parse(run(`dfs-client stat --json /work/set/${name}`)).mtime, /^2017-03-04T05:06:07/);

    // Only the content counts: one file has another date, and two differ with the same size and date.
    run("dfs-client put - /work/set/5.txt", "old 5");
    write("set/3.txt", "new 3");
    large[large.length - 1] ^= 1;
    write("set/large.bin", large);
    write("set/sub/4.txt", "longer 4", new Date());
    page.on("request", (request) => request.method() === "PUT" && puts.push(request.url()));
    await upload("set");
    await see("3 files differ");
    await check("conflicts");
    await all("Skip all");
    await finish(`0 items uploaded, ${FILES - 3} unchanged, 3 skipped`);
    assert.deepEqual(puts, []);

    await upload("set");
    await see("3 files differ");
    run("dfs-client put - /work/set/3.txt", "from a colleague");
    await all("Replace all");
    await see("1 upload needs a decision");
    await see(/was not replaced.* 16 bytes/);
    assert.equal(stored("3.txt"), "from a colleague");
    await button("Replace", box).click();
    await finish(`3 items uploaded, ${FILES - 3} unchanged`);
    isIdentical();

    // A folder merges with its twin, and two twins of one selection stay two files.
    write("twins/SET/Kündigung.txt".normalize("NFD"), "from a Mac");
    write("twins/SET/7.TXT", "seven");
    write("twins/SET/9.txt", "old 9");
    write("twins/SET/9.TXT", "nine");
    await upload("twins/SET");
    await see("2 files differ");
    await see("“7.txt” already exists. The two names differ only in letter case");
    await all("Keep both");
    await finish("3 items uploaded, 1 unchanged");
    assert.deepEqual(["7.txt", "7 (2).TXT", "9.txt", "9.TXT", "Kündigung (2).txt".normalize("NFD")].map(stored), ["old 7", "seven", "old 9", "nine", "from a Mac"]);

    // A page without HTTPS has no digests.
    await page.evaluate(() => Object.defineProperty(crypto, "subtle", {value: undefined}));
    write("plain/set/7.TXT", "new 7");
    write("plain/set/11.txt", "old 11");
    await upload("plain/set");
    await see("1 upload needs a decision");
    await button("Replace", box).click();
    await finish("1 item uploaded, 1 unchanged");
    assert.equal(stored("7.txt"), "new 7");

    ["a", "b", "c"].forEach((name) => write(`late/${name}`, name));
    run("dfs-client share /work erna");
    await upload("late");
    await see("3 uploads failed");
    await check("failures");
    run("dfs-client share --write /work erna");
    await all("Retry all");
    await finish("3 items uploaded");
}

/** @param {Tab} tab */
export async function relogin(tab) {
    const {page, see, link, button, follow, type, check} = tab, {box, upload, finish} = controls(tab);
    const authors = (/** @type {string} */ folder) => new Set([...Array(12).keys()].flatMap((i) => JSON.parse(run(`dfs-client history --json /inbox/${folder}/${i}`))).map(({user}) => user));
    run("dfs-client mkdir /inbox && dfs-client admin user add -q gert --here --write /inbox");
    await page.goto(run("dfs-client admin user add -q --web fina"));
    run("dfs-client share --add /inbox fina");
    await see("Choose your password");
    await page.reload();
    await type(/^New password/, PASSWORD);
    await type(/^Repeat/, PASSWORD);
    await page.keyboard.press("Enter");
    await see("Shared with you");
    await page.reload();
    await follow("inbox");

    /** Uploads 12 files, and runs INTERRUPT before the fifth request. @param {string} folder @param {() => Promise<unknown>} interrupt */
    async function uploadWith(folder, interrupt) {
        let requests = 0, done;
        for (let i = 0; i < 12; i++)
            write(`${folder}/${i}`, i === 11 ? randomBytes(9 << 20) : `${i}`);
        await page.route(/api\/1\/file\?/, async (route) => {
            if (++requests < 5)
                return route.continue();
            await (done ??= interrupt());
            const cookie = (await page.context().cookies()).map(({name, value}) => `${name}=${value}`).join("; ");
            const response = await route.fetch({headers: {...route.request().headers(), cookie}, postData: route.request().url().match(/\/(\d+)&/)[1]});
            return route.fulfill({response});
        });
        await upload(folder);
        await see(/The upload of \d+ items continues when fina logs in again/);
        await page.unrouteAll({behavior: "wait"});
    }
    /** @param {string} folder */
    async function verify(folder) {
        await finish("12 items uploaded");
        run(`dfs-client get -q -r /inbox/${folder} ${folder}.back && diff -r ${folder} ${folder}.back`);
        assert.deepEqual(authors(folder), new Set(["fina"]));
    }

    await uploadWith("first", () => page.context().clearCookies());
    await type("User name", "fina");
    await type("Password", PASSWORD);
    await check("paused");
    await button("Log in").click();
    await verify("first");

    const other = await page.context().newPage();
    await page.bringToFront(); /* a tab in the background cannot choose a folder */
    await uploadWith("second", () => other.goto(run("dfs-client login --user gert")).then(() => other.getByText("Shared with you").waitFor()));
    await link("gert").waitFor();
    assert.equal(await box.locator("li").count(), 0);
    await button("Log out").click();
    await button("Log in").waitFor();
    await other.getByLabel("User name").fill("fina");
    await other.getByLabel("Password").fill(PASSWORD);
    await button("Log in", other).click();
    await link("fina").waitFor();
    await verify("second");

    // The add permission covers a new file of 2017.
    await follow("inbox");
    await follow("first");
    await page.getByLabel("Actions for 0", {exact: true}).click();
    await button("Delete").click();
    await see("Deleted “0”");
}
