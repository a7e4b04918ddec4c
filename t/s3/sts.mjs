// SPDX-License-Identifier: MPL-2.0
// Obtains and uses temporary credentials with the JavaScript SDKs of Amazon and MinIO: sts.mjs ENDPOINT
import assert from "node:assert/strict";
import {createRequire} from "node:module";

const require = createRequire(new URL("../../build-tools/node_modules/", import.meta.url));
const {S3} = require("@aws-sdk/client-s3");
const {STS} = require("@aws-sdk/nested-clients/sts");
const {AssumeRoleProvider} = require("minio/dist/main/AssumeRoleProvider.js");
const minio = require("minio");

const url = new URL(process.argv[2] ?? "");
const {AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey} = process.env;
const settings = {endpoint: url.origin, region: "us-east-1", forcePathStyle: true};
const policy = JSON.stringify({Version: "2012-10-17",
    Statement: [{Effect: "Allow", Action: ["s3:GetObject", "s3:PutObject"], Resource: "arn:aws:s3:::one/java script/*"}]});

const sts = new STS({...settings, credentials: {accessKeyId: accessKey, secretAccessKey: secretKey}});
const role = {RoleArn: "arn:xxx:xxx:xxx:xxxx", RoleSessionName: "test", PolicyArns: []};
const began = Date.now();
const {Credentials: given} = await sts.assumeRole({...role, Policy: policy, DurationSeconds: 7200});
const issued = given.Expiration - 7200000;
assert(issued > began - 10000 && issued < Date.now() + 10000);
await assert.rejects(sts.assumeRole({...role, Policy: "{"}), {name: "MalformedPolicyDocumentException"});

const s3 = new S3({...settings,
    credentials: {accessKeyId: given.AccessKeyId, secretAccessKey: given.SecretAccessKey, sessionToken: given.SessionToken}});
await s3.putObject({Bucket: "one", Key: "java script/a", Body: "text"});
await assert.rejects(s3.getObject({Bucket: "one", Key: "file"}), {name: "AccessDenied"});

const client = new minio.Client({endPoint: url.hostname, port: Number(url.port), useSSL: false, region: settings.region,
    credentialsProvider: new AssumeRoleProvider({stsEndpoint: url.origin, accessKey, secretKey, policy})});
assert.equal((await client.statObject("one", "java script/a")).size, 4);
await assert.rejects(client.getObject("one", "file"), {code: "AccessDenied"});
