// SPDX-License-Identifier: MPL-2.0
// Checks previews, hostile content, an interrupted upload and conflicts.
import assert from "node:assert/strict";
import {randomBytes} from "node:crypto";
import {writeFileSync} from "node:fs";
import {connect, createServer} from "node:net";
import {run} from "./browser.mjs";

/** @typedef {import("./browser.mjs").Tab} Tab */

const SCRIPT = "<script>localStorage.ran = 1</script>", MIB = 1 << 20;

/** Forwards to the gateway's PORT, and drops all connections after CUT bytes, until `repaired` is set. @param {number} port @param {number} cut */
async function startProxy(port, cut) {
    const proxy = {port: 0, bytes: 0, repaired: false};
    const server = createServer((client) => {
        const gateway = connect(port, "127.0.0.1"), drop = () => [client, gateway].forEach((socket) => socket.destroy());
        client.on("error", drop).pipe(gateway).on("error", drop).pipe(client);
        client.on("data", ({length}) => {
            if (proxy.bytes >= cut && !proxy.repaired)
                drop();
            else
                proxy.bytes += length;
        });
    }).unref();
    await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
    proxy.port = server.address().port;
    return proxy;
}

/** Records a few frames in the browser. */
async function recordVideo() {
    const canvas = document.createElement("canvas"), pen = canvas.getContext("2d"), parts = [];
    const recorder = new MediaRecorder(canvas.captureStream(), {mimeType: "video/webm"});
    const timer = setInterval(() => pen.fillRect(0, 0, 300, 150), 30);
    recorder.ondataavailable = ({data}) => data.size > 0 && parts.push(data) === 3 && recorder.stop();
    recorder.start(50);
    await new Promise((resolve) => recorder.onstop = resolve);
    clearInterval(timer);
    return [...new Uint8Array(await new Blob(parts).arrayBuffer())];
}

/** @param {Tab} tab */
async function previews({page, dialog, link, button, follow, check}) {
    const wave = Buffer.from("52494646641f000057415645666d74201000000001000100401f0000401f00000100080064617461401f0000", "hex");
    const files = {"photo.png": await page.screenshot(), "report.pdf": await page.pdf(), "call.wav": Buffer.concat([wave, Buffer.alloc(8000, 128)]),
        "clip.webm": Buffer.from(await page.evaluate(recordVideo)), "page.html": SCRIPT, "fake.png": SCRIPT,
        "logo.svg": `<svg xmlns="http://www.w3.org/2000/svg" width="50" height="50">${SCRIPT}</svg>`};
    for (const [name, bytes] of Object.entries(files))
        run(`dfs-client put - /media/${name}`, bytes);
    await follow("media");
    await page.waitForFunction(() => [...document.querySelectorAll("tbody img")].filter((image) => image.naturalWidth > 0 && image.width < 50).length === 2);
    for (const [name, icon] of Object.entries({"fake.png": "image", "report.pdf": "document", "call.wav": "audio", "clip.webm": "video"}))
        await page.locator("tr", {hasText: name}).locator(`svg.${icon}`).waitFor();
    await check("types");
    const loaded = () => page.waitForFunction(() => [...document.querySelectorAll("dialog *")].some((e) => e.naturalWidth > 0 || e.readyState > 0));
    const pdf = async () => {
        const isViewer = (frame) => frame.url().startsWith("chrome-extension:");
        if (!page.frames().some(isViewer))
            await page.waitForEvent("framenavigated", isViewer);
        await page.frames().find(isViewer).locator("#pagelength").getByText("1").waitFor();
        await check("pdf");
    };
    const shown = {"report.pdf": pdf, "page.html": () => dialog.getByText(SCRIPT).waitFor(), "fake.png": () => dialog.getByText("cannot show this file").waitFor(),
        "photo.png": () => loaded().then(() => check("image"))};
    for (const name of Object.keys(files)) {
        await link(name).click();
        await (shown[name] ?? loaded)();
        await button("Close", dialog).click();
        await dialog.waitFor({state: "detached"});
    }
    await Promise.all([page.waitForEvent("download"), page.evaluate(() => location.assign("api/1/preview?path=/media/logo.svg"))]);
    assert.equal(await page.evaluate(() => localStorage.ran), undefined);
}

/** A colleague saves while the page waits for a decision. @param {Tab} tab */
async function conflicts({page, dialog, see, button, check}) {
    const save = (name, text) => run(`dfs-client put --user dora - "/media/${name}"`, text);
    const finish = () => see("1 item uploaded").then(() => button("Cancel all and close").click());
    run("dfs-client admin user add -q dora --here --write /media");
    for (const [name, bytes] of [["small", 100], ["large", 9 * MIB]]) {
        const file = `${name}.bin`, upload = () => page.locator("input[type=file]").first().setInputFiles(file);
        writeFileSync(file, randomBytes(bytes));
        save(file, "old");
        save(`${name} (2).bin`, "taken");
        await upload();
        await see(/already exists. It has 3 bytes, and was saved by dora at .*\d:\d\d/);
        save(file, "newer");
        await button("Replace").click();
        await see(/was not replaced.* 5 bytes/);
        await check("conflict");
        await button("Keep both").click();
        await finish();
        assert.equal(run(`dfs-client cat /media/${file} "/media/${name} (2).bin"`), "newertaken");
        await upload();
        await button("Replace").click();
        await finish();
        run(`dfs-client cat "/media/${name} (3).bin" | cmp - ${file} && dfs-client cat /media/${file} | cmp - ${file}`);
    }
    const menu = page.locator("tbody tr", {hasText: "small.bin"}).locator("details");
    await menu.locator("summary").click();
    await menu.getByText("Version history").click();
    await dialog.waitFor();
    save("small.bin", "newest");
    await button("Restore", dialog).first().click();
    await see("Nothing was restored");
    assert.equal(run("dfs-client cat /media/small.bin"), "newest");
}

/** @param {Tab} tab */
export async function content(tab) {
    run("dfs-client mkdir /media && dfs-client admin user add -q carl --here --write /media");
    const address = new URL(run("dfs-client login --user carl")), proxy = await startProxy(Number(address.port), 14 * MIB);
    address.port = String(proxy.port);
    await tab.page.goto(address.href);
    await tab.see("Shared with you");
    await previews(tab);

    writeFileSync("film.bin", randomBytes(20 * MIB));
    await tab.page.locator("input[type=file]").first().setInputFiles("film.bin");
    await tab.see("The upload will continue automatically.");
    proxy.repaired = true;
    await tab.see("1 item uploaded");
    run("dfs-client cat /media/film.bin | cmp - film.bin");
    assert.ok(proxy.bytes < 30 * MIB, `the upload has started again: ${proxy.bytes} bytes were sent`);
    await tab.button("Cancel all and close").click();
    await conflicts(tab);
}
