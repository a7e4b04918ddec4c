// SPDX-License-Identifier: MPL-2.0
// Clients of today, with their own defaults: Amazon's checksums behind the body, and minio's
// signed pieces. modern.mjs ENDPOINT; keys of access come from the environment.
import assert from "node:assert/strict";
import {randomBytes} from "node:crypto";
import {createRequire} from "node:module";
import path from "node:path";
import {Readable} from "node:stream";

const require = createRequire(path.join(process.env.srcdir ?? ".", "build-tools/node_modules/"));
const {S3Client, CreateBucketCommand, DeleteBucketCommand, DeleteObjectsCommand, GetObjectCommand, HeadObjectCommand,
    ListObjectsV2Command, PutObjectCommand} = require("@aws-sdk/client-s3");
const {Upload} = require("@aws-sdk/lib-storage");
const minio = require("minio");

const endpoint = process.argv[2] ?? "";
const data = randomBytes(12 * 1024 * 1024 + 7);
async function all(stream) {
    const parts = [];
    for await (const part of stream)
        parts.push(part);
    return Buffer.concat(parts);
}

async function amazon(Bucket) {
    const s3 = new S3Client({endpoint, region: "us-east-1", forcePathStyle: true});
    const get = async (Key) => all((await s3.send(new GetObjectCommand({Bucket, Key}))).Body);
    await s3.send(new CreateBucketCommand({Bucket}));
    const put = await s3.send(new PutObjectCommand({Bucket, Key: "whole", Body: data}));
    assert.ok(put.ChecksumCRC32, "no checksum came back");
    assert.ok((await get("whole")).equals(data));
    await s3.send(new PutObjectCommand({Bucket, Key: "stream", Body: Readable.from([data]), ContentLength: data.length}));
    assert.ok((await get("stream")).equals(data));
    await new Upload({client: s3, params: {Bucket, Key: "in/parts", Body: Readable.from([data])}, partSize: 5 * 1024 * 1024}).done();
    assert.ok((await get("in/parts")).equals(data));
    const Metadata = {empty: "", word: "a  b"};
    await s3.send(new PutObjectCommand({Bucket, Key: "whole", Body: data, Metadata}));
    assert.deepEqual((await s3.send(new HeadObjectCommand({Bucket, Key: "whole"}))).Metadata, Metadata);
    assert.equal((await s3.send(new HeadObjectCommand({Bucket, Key: "in/parts"}))).ContentLength, data.length);
    const {Contents = []} = await s3.send(new ListObjectsV2Command({Bucket}));
    assert.deepEqual(Contents.map((o) => o.Key), ["in/parts", "stream", "whole"]);
    await s3.send(new DeleteObjectsCommand({Bucket, Delete: {Objects: Contents.map(({Key}) => ({Key}))}}));
    await s3.send(new DeleteBucketCommand({Bucket}));
}

async function minioClient(bucket) {
    const {hostname, port} = new URL(endpoint);
    const client = new minio.Client({endPoint: hostname, port: Number(port), useSSL: false,
        accessKey: process.env.AWS_ACCESS_KEY_ID ?? "", secretKey: process.env.AWS_SECRET_ACCESS_KEY ?? ""});
    await client.makeBucket(bucket);
    for (const [name, bytes] of [["small", data.subarray(0, 1000)], ["large", data]]) {
        await client.putObject(bucket, name, Readable.from([bytes]), bytes.length);
        assert.ok((await all(await client.getObject(bucket, name))).equals(bytes));
    }
    const names = (await client.listObjectsV2(bucket, "", true).toArray()).map((o) => o.name);
    assert.deepEqual(names, ["large", "small"]);
    await client.setBucketTagging(bucket, {team: "web"});
    await client.putObject(bucket, "small", "x", 1, {"Content-Type": "text/x", "Cache-Control": "no-cache", "shot_by-name": "a<b"});
    await client.setObjectTagging(bucket, "small", {a: "b"});
    const [{metadata, tags}] = await client.extensions.listObjectsV2WithMetadata(bucket, "s", true).toArray();
    assert.deepEqual([metadata["content-type"], metadata["cache-control"], metadata["X-Amz-Meta-Shot_by-Name"], tags],
        ["text/x", "no-cache", "a<b", {a: "b"}]);
    await client.removeObjects(bucket, names);
    await client.removeBucket(bucket);
}

for (const [name, run] of Object.entries({amazon, minioClient})) {
    try {
        await run(`modern-${name.toLowerCase()}`);
        console.log(`ok - ${name}`);
    } catch (error) {
        console.log(`not ok - ${name}\n${error.stack}`);
        process.exitCode = 1;
    }
}
