// SPDX-License-Identifier: MPL-2.0
// Presigns URLs with MinIO's SDK, without a request. Usage: presign.mjs ENDPOINT REQUESTS
// REQUESTS is a JSON list of [method, bucket, key, parameters]. The program prints one URL for each.
import {createRequire} from "node:module";
import path from "node:path";

const require = createRequire(path.join(process.env.srcdir ?? ".", "build-tools/node_modules/"));
const client = new (require("minio").Client)({
    endPoint: "127.0.0.1", port: Number(new URL(process.argv[2] ?? "").port), useSSL: false, region: "us-east-1",
    accessKey: process.env.AWS_ACCESS_KEY_ID, secretKey: process.env.AWS_SECRET_ACCESS_KEY});

for (const [method, bucket, key, parameters] of JSON.parse(process.argv[3] ?? ""))
    console.log(await client.presignedUrl(method, bucket, key, 3600, parameters));
