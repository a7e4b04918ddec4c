// SPDX-License-Identifier: MPL-2.0
// Uploads from a page of another origin, as doc/guide/s3.md describes. usage: upload.mjs FILE
// FILE is JSON with a presigned `url` for PUT, and a presigned `form`. Prints what the page sees.
import {readFileSync} from "node:fs";
import {createServer} from "node:http";
import {launch} from "./browser.mjs";

const signed = JSON.parse(readFileSync(process.argv[2] ?? "", "utf8"));

const server = createServer((request, reply) => reply.end("<!doctype html>"));
await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
const browser = await launch();
const page = await browser.newPage();
await page.goto(`http://127.0.0.1:${server.address().port}/`, {timeout: 600000});
console.log(await page.evaluate(async ({url, form}) => {
    const file = new File(["from the browser"], "ü.txt", {type: "text/plain"});
    const body = new FormData();
    for (const [name, value] of Object.entries(form.fields))
        body.append(name, value);
    body.append("file", file);
    const describe = (reply) => `${reply.status} ${reply.headers.get("ETag")}`;
    const put = await fetch(url, {method: "PUT", body: file}).then(describe, () => "blocked");
    const post = await fetch(form.url, {method: "POST", body}).then(describe, () => "blocked");
    return `put ${put}\npost ${post}`;
}, signed));
await browser.close();
server.close();
