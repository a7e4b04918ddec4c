// SPDX-License-Identifier: MPL-2.0
// Uses the page as a person would: drive.mjs CLUSTER TREE. The page must never say an error
// on its console. Each step is a line; what fails ends it.
import assert from "node:assert/strict";
import {execFileSync} from "node:child_process";
import {mkdirSync, readFileSync, readdirSync, writeFileSync} from "node:fs";
import path from "node:path";
import {drawn, launch} from "./browser.mjs";

const [cluster = "", tree = ""] = process.argv.slice(2);
const run = (...command) => execFileSync(command[0], command.slice(1), {encoding: "utf8"}).trim();

const browser = await launch();
const context = await browser.newContext({viewport: {width: 1200, height: 800}, acceptDownloads: true});
context.setDefaultTimeout(180000);
const page = await context.newPage();
const errors = [];
let expected = null;
page.on("console", (message) => message.type() === "error" && !expected?.test(message.text()) && errors.push(message.text()));
page.on("pageerror", (error) => errors.push(error.message));
page.on("request", (request) => {
    if (new URL(request.url()).hostname !== "127.0.0.1")
        errors.push(`something from outside: ${request.url()}`);
});

async function step(name, what) {
    try {
        await what();
        assert.deepEqual(errors, []);
    } catch (error) {
        await page.screenshot({path: "failed.png"}).catch(() => {});
        console.log(`${await page.locator("body").innerText().catch(() => "")}\nnot ok - ${name}\n${error.stack}`);
        process.exit(1);
    }
    console.log(`ok - ${name} (${process.uptime().toFixed(1)} s)`);
}
const safety = page.locator("#safety");
const row = (name) => page.locator("tr", {has: page.getByRole("link", {name, exact: true})});
async function choose(name, action) {
    const menu = row(name).locator("details");
    if (await menu.getAttribute("open") === null)
        await menu.locator("summary").click();
    await menu.getByText(action, {exact: true}).click();
}
async function download(act) {
    const [file] = await Promise.all([page.waitForEvent("download"), act()]);
    return {name: file.suggestedFilename(), bytes: readFileSync(await file.path())};
}

/* Nothing is wider than a telephone, or than the dialog that it is in. */
async function fits(what) {
    const before = page.viewportSize();
    await page.setViewportSize({width: 360, height: 700});
    const wide = await page.evaluate(() => [document.documentElement, ...document.querySelectorAll("dialog")]
        .filter((e) => e.scrollWidth > e.clientWidth).map((e) => `${e.tagName}: ${e.scrollWidth}`));
    assert.deepEqual(wide, [], `${what} is too wide`);
    await page.setViewportSize(before);
}

const link = run("dfs-client", "login");
await step("without a login there is nothing to see but how to log in", async () => {
    expected = /401/;
    await page.goto(link.split("#")[0]);
    await page.getByText("dfs-client login").waitFor();
    expected = null;
});
await step("the link logs in, once", async () => {
    await page.goto(link);
    await safety.filter({hasText: "Healthy: no problems."}).waitFor();
    assert.equal(new URL(page.url()).hash, "");
    const other = await (await browser.newContext()).newPage();
    await other.goto(link);
    await other.getByText("has expired or was already used").waitFor();
    await other.context().close();
});
await step("a folder goes up whole", async () => {
    await page.locator("input[webkitdirectory]").setInputFiles(tree);
    await page.getByText(/\d items uploaded/).waitFor();
    await page.getByRole("button", {name: "Cancel all and close"}).click();
    run("dfs-client", "get", "-r", `/${path.basename(tree)}`, "by-client/");
    run("diff", "-r", tree, `by-client/${path.basename(tree)}`);
});
await step("a folder that is dropped goes up whole, also what is empty in it", async () => {
    const folder = path.resolve("dropped"), data = {items: [], files: [folder], dragOperationsMask: 1};
    mkdirSync(path.join(folder, "empty"), {recursive: true});
    for (let i = 0; i < 120; i++)
        writeFileSync(path.join(folder, `${i}`), `${i}`);
    const session = await context.newCDPSession(page);
    for (const type of ["dragEnter", "dragOver", "drop"])
        await session.send("Input.dispatchDragEvent", {type, x: 600, y: 500, data});
    await page.getByText("122 items uploaded").waitFor();
    await page.getByRole("button", {name: "Cancel all and close"}).click();
    run("dfs-client", "get", "-r", "/dropped", "by-client/");
    run("diff", "-r", folder, "by-client/dropped");
    run("dfs-client", "rm", "-r", "/dropped");
});
await step("names are text, whatever is in them", async () => {
    await page.getByRole("link", {name: path.basename(tree), exact: true}).click();
    for (const name of readdirSync(tree))
        await page.getByRole("link", {name, exact: true}).waitFor();
    assert.equal(await page.locator("#view img").count(), 0);
});
await step("a file comes down as it was, and a folder as an archive", async () => {
    const name = "long & film.bin";
    const file = await download(() => page.getByRole("link", {name, exact: true}).click());
    assert.equal(file.name, name);
    assert.ok(file.bytes.equals(readFileSync(path.join(tree, name))));
    await page.getByRole("link", {name: "All files"}).click();
    const archive = await download(() => choose(path.basename(tree), "Download as .tar"));
    execFileSync("tar", ["x", "-C", "by-tar"], {input: archive.bytes});
    run("diff", "-r", tree, `by-tar/${path.basename(tree)}`);
});
await step("a menu stays open while a file is stored", async () => {
    const menu = row(path.basename(tree)).locator("details");
    if (await menu.getAttribute("open") === null)
        await menu.locator("summary").click();
    await page.locator("input[type=file]:not([webkitdirectory])").setInputFiles({name: "note.txt", mimeType: "text/plain", buffer: Buffer.from("one")});
    await row("note.txt").waitFor();
    assert.notEqual(await menu.getAttribute("open"), null);
    await menu.locator("summary").click();
});
await step("what is there already is replaced only when one says so", async () => {
    expected = /409/;
    await page.locator("input[type=file]:not([webkitdirectory])").setInputFiles({name: "note.txt", mimeType: "text/plain", buffer: Buffer.from("two")});
    await page.getByText("already exists").waitFor();
    assert.equal(run("dfs-client", "cat", "/note.txt"), "one");
    await page.getByRole("button", {name: "Replace"}).click();
    await page.getByText("already exists").waitFor({state: "detached"});
    expected = null;
    assert.equal(run("dfs-client", "cat", "/note.txt"), "two");
});
await step("a file whose answer got lost is there, and nobody is told that it is in its own way", async () => {
    let lost = 0;
    writeFileSync("once.txt", "once");
    expected = /409|503|ERR_FAILED/;
    await page.route(/api\/1\/file/, async (route) => {
        if (route.request().method() !== "PUT" || lost++ > 1)
            return route.continue();
        if (lost === 2) /* the next gateway has no leader yet */
            return route.fulfill({status: 503, json: {error: "DFS_EUNAVAIL", text: "unavailable"}});
        run("dfs-client", "put", "once.txt", "/once.txt"); /* all of it had arrived */
        return route.abort();
    });
    await page.locator("input[type=file]:not([webkitdirectory])").setInputFiles({name: "once.txt", mimeType: "text/plain", buffer: Buffer.from("once")});
    await page.getByText("Connection lost").waitFor();
    await page.getByText("Connection lost").waitFor({state: "detached"});
    await page.getByText(/\d items? uploaded/).waitFor();
    assert.equal(lost, 3);
    assert.equal(await page.getByText("already exists").count(), 0);
    await page.unroute(/api\/1\/file/);
    expected = null;
    assert.equal(run("dfs-client", "cat", "/once.txt"), "once");
    run("dfs-client", "rm", "/once.txt");
});
await step("folders are made, files renamed and moved", async () => {
    await page.getByRole("button", {name: "New folder"}).click();
    await page.getByLabel("Name", {exact: true}).fill("Letters + more");
    await page.keyboard.press("Enter");
    await row("Letters + more").waitFor();
    await choose("note.txt", "Rename");
    await page.getByLabel("Name", {exact: true}).fill("ünicode #1?.txt");
    await page.getByRole("button", {name: "Rename"}).click();
    expected = /409/;
    await choose("ünicode #1?.txt", "Copy");
    await page.getByRole("button", {name: "Copy here"}).click();
    await row("ünicode #1? (2).txt").waitFor();
    expected = null;
    await choose("ünicode #1?.txt", "Move");
    await page.getByRole("dialog").getByRole("button", {name: "Letters + more"}).click();
    await page.getByRole("button", {name: "Move here"}).click();
    await row("ünicode #1?.txt").waitFor({state: "detached"});
    assert.equal(run("dfs-client", "cat", "/Letters + more/ünicode #1?.txt"), "two");
});
await step("a version of before is opened, and comes back, though its file and folder were renamed", async () => {
    await choose("Letters + more", "Rename");
    await page.getByLabel("Name", {exact: true}).fill("Letters & more");
    await page.getByRole("button", {name: "Rename"}).click();
    await page.getByRole("link", {name: "Letters & more", exact: true}).click();
    const versions = page.getByRole("dialog").getByRole("listitem"), name = "ünicode #1?.txt";
    await choose(name, "Version history");
    await versions.filter({hasText: "Current version"}).waitFor();
    assert.equal(await versions.count(), 2);
    await fits("the list of versions");
    const old = await download(() => versions.last().getByRole("link", {name: "Download"}).click());
    assert.equal(old.bytes.toString(), "one");
    await versions.last().getByRole("button", {name: "Restore"}).click();
    await page.getByText(`Restored “${name}” to the version from`).waitFor();
    assert.equal(run("dfs-client", "cat", `/Letters & more/${name}`), "one");
    await page.getByRole("button", {name: "Undo"}).click();
    await page.getByRole("button", {name: "Undo"}).waitFor({state: "detached"});
    await page.getByText(`Restored “${name}” to the version from`).waitFor();
    assert.equal(run("dfs-client", "cat", `/Letters & more/${name}`), "two");
});
await step("a deleted file is in the list on request, and comes back", async () => {
    const name = "ünicode #1?.txt";
    await choose(name, "Delete");
    await page.getByText(`Deleted “${name}”`).waitFor();
    await row(name).waitFor({state: "detached"});
    await page.getByRole("button", {name: "Show deleted"}).click();
    await page.getByRole("button", {name: `Restore ${name}`}).waitFor();
    await fits("a folder with deleted names");
    await page.getByLabel(`Actions for ${name}`).click();
    await page.getByRole("button", {name: "Version history"}).click();
    const first = page.getByRole("dialog").getByRole("listitem").last();
    const old = await download(() => first.getByRole("link", {name: "Download"}).click());
    assert.equal(old.bytes.toString(), "one");
    await page.keyboard.press("Escape");
    await page.getByRole("button", {name: `Restore ${name}`}).click();
    await page.getByRole("button", {name: `Restore ${name}`}).waitFor({state: "detached"});
    await page.getByRole("button", {name: "Show deleted"}).click();
    await row(name).waitFor();
    assert.equal(run("dfs-client", "cat", `/Letters & more/${name}`), "two");
    await page.getByRole("link", {name: "All files"}).click();
});
await step("who goes on before a folder is there sees where they went", async () => {
    let answer = () => {};
    const held = new Promise((go) => {
        answer = go;
    }), slow = /list\?path=\/slow/;
    run("dfs-client", "mkdir", "-p", "/slow/there", "/quick/here");
    await page.route(slow, (route) => held.then(() => route.continue()));
    const late = page.waitForResponse(slow), go = (to) => page.evaluate((hash) => {
        location.hash = hash;
    }, to);
    await Promise.all([page.waitForRequest(slow), go("#/files/slow")]);
    await go("#/files/quick");
    await row("here").waitFor();
    answer();
    await (await late).finished();
    await page.evaluate(() => new Promise((then) => setTimeout(then, 300))); /* it makes something of that */
    assert.equal(await row("here").count(), 1);
    await page.unroute(slow);
    /* The page polls its open folder, and the browser logs an error if that is gone. */
    await page.getByRole("link", {name: "All files"}).click();
    await row("quick").waitFor();
    run("dfs-client", "rm", "-r", "/slow", "/quick");
});
await step("a folder with a thousand names can be used at once", async () => {
    const last = "z\\last"; /* with a backslash that is a part of the name */
    /* A search by role takes about a second on a page of this size. */
    const entry = (name) => page.locator(`xpath=//tbody//a[normalize-space()="${name}"]`);
    mkdirSync("many");
    for (const name of [...Array(process.env.DFS_LONG ? 2000 : 1000).keys(), last])
        writeFileSync(path.join("many", String(name)), "");
    run("dfs-client", "put", "-r", "many", "/");
    await page.goto(`${page.url().split("#")[0]}#/files/many`);
    await entry("0").waitFor();
    assert.ok(await page.locator("tbody tr").count() < 1000);
    await page.getByRole("searchbox").fill("999");
    await page.keyboard.press("Enter");
    await entry("999").waitFor();
    await page.getByRole("searchbox").fill("");
    await page.getByText(/^\d,001 items$/).waitFor();
    await drawn(page);
    await page.locator("#view").press("End");
    await entry(last).waitFor();
    await page.locator(".trail a").first().click();
    await entry("many").waitFor();
    run("dfs-client", "rm", "-r", "/many");
    await entry("many").waitFor({state: "detached"});
});
await step("a deleted folder comes back whole, by keyboard alone", async () => {
    const name = path.basename(tree);
    await row(name).locator("summary").focus();
    await page.keyboard.press("Enter");
    for (let tabs = 0; await page.evaluate(() => document.activeElement?.textContent?.trim()) !== "Delete"; tabs++) {
        assert.ok(tabs < 15, "the Tab key does not reach Delete");
        await page.keyboard.press("Tab");
    }
    await page.keyboard.press("Enter");
    await page.getByRole("button", {name: "Delete folder"}).focus();
    await page.keyboard.press("Enter");
    await page.getByText(`Deleted “${name}” and its contents`).waitFor();
    assert.throws(() => run("dfs-client", "stat", `/${name}`));
    await page.keyboard.press("Enter"); /* on Undo */
    await page.getByText(`Restored “${name}”.`).waitFor();
    run("dfs-client", "get", "-r", `/${name}`, "by-undo/");
    run("diff", "-r", tree, `by-undo/${name}`);
});
await step("where nothing is kept a folder goes only when its name is typed", async () => {
    await choose("mixed", "Delete");
    const button = page.getByRole("button", {name: "Delete folder"});
    assert.ok(await button.isDisabled());
    await page.getByLabel("Folder name").fill("mixed");
    await button.click();
    await row("mixed").waitFor({state: "detached"});
    assert.throws(() => run("dfs-client", "stat", "/mixed"));
    assert.equal(await page.getByRole("button", {name: "Undo"}).count(), 0);
});
await step("a key is made, shown with its secret once, and removed", async () => {
    await page.getByRole("link", {name: "Access keys", exact: true}).click();
    await page.getByRole("button", {name: "Create access key"}).click();
    await page.getByLabel("Name", {exact: true}).fill("nas");
    await page.getByRole("button", {name: "Create", exact: true}).click();
    const id = /DFS[A-Z2-7]{17}/.exec(await page.locator(".secret pre").first().innerText())?.[0];
    assert.equal(JSON.parse(run("dfs-client", "key", "list", "--json"))[0].id, id);
    await page.getByRole("button", {name: "Delete", exact: true}).click();
    await page.getByRole("button", {name: "Delete key"}).click();
    await page.locator(".keys li").waitFor({state: "detached"});
    assert.equal(run("dfs-client", "key", "list", "--json"), "[]");
});
await step("it says what follows when a server dies", async () => {
    await page.goto(run("dfs-client", "login", "--user", "admin"));
    await page.getByRole("link", {name: "Nodes", exact: true}).click();
    await page.getByRole("button", {name: "What if w2 fails?"}).click();
    await page.getByText("No files would be lost").waitFor();
});
await step("each view fits a telephone, in light and dark", async () => {
    await page.setViewportSize({width: 360, height: 700});
    for (const view of ["Files", "Links", "Snapshots", "Nodes", "Overview", "Users", "Access keys"]) {
        await page.getByRole("link", {name: view, exact: true}).click();
        await page.locator(`header nav a[aria-current=page]`, {hasText: view}).waitFor();
        for (const colorScheme of ["light", "dark"]) {
            await page.emulateMedia({colorScheme});
            await fits(view);
        }
    }
    await page.setViewportSize({width: 1200, height: 800});
});
await step("within seconds it says that a server is silent, and when all is well again", async () => {
    run("dfs-cluster", "kill", cluster, "w2", "KILL");
    await safety.getByText("Details").click();
    await safety.locator("[data-code=WORKER_DEAD]", {hasText: /warning since .*w2.*Remedy: .*w2/}).waitFor();
    await page.getByRole("link", {name: "Nodes", exact: true}).click();
    await page.locator(".card .trouble", {hasText: "w2"}).waitFor();
    run("dfs-cluster", "start", cluster, "w2");
    await safety.filter({hasText: "Healthy"}).waitFor();
});
await step("the state is unknown while the gateway does not respond", async () => {
    run("dfs-cluster", "kill", cluster, "g1", "STOP");
    await page.locator("#safety[data-state=UNKNOWN]").waitFor();
    await page.getByText("The state of the nodes is unknown.").waitFor();
    run("dfs-cluster", "kill", cluster, "g1", "CONT");
    await safety.filter({hasText: "Healthy"}).waitFor();
});
await step("a state and a condition of a later release appear as text", async () => {
    const markup = "<img src=x>";
    const condition = {code: "LATER", severity: "warning", objects: [], since: null, text: markup, remedy: markup, muted_until: "2099-01-01T00:00:00Z"};
    await page.route("**/api/1/status", (route) => route.fulfill({json: {status: null, state: "LATER", conditions: [condition]}}));
    await safety.filter({hasText: /^Unknown.*LATER warning, muted until .*: <img src=x>Remedy: <img src=x>/}).waitFor();
    await page.unrouteAll({behavior: "wait"});
});
await step("logging out ends it", async () => {
    await page.getByRole("button", {name: "Log out"}).click();
    await page.getByText("dfs-client login").waitFor();
    expected = /401/;
    await page.reload();
    await page.getByText("dfs-client login").waitFor();
});
await browser.close();
