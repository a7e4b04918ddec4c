#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="S3 and the web interface serve managed directories, and refuse the content of vaults"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/keys.sh"

# refused STATUS TEXT METHOD PATH [OPTION…]: the web interface replies with the status and the text.
refused () {
    refused_status=$1 && refused_text=$2 && shift 2 &&
        test "$(api "$@" -o reply -w "%{http_code}")" = "$refused_status" && grep "$refused_text" reply
}

test_expect_success 'a cluster has a plain bucket, two managed ones and a vault' '
    cluster_up c --brokers 1 --workers 2 --replicas 1 --gateways 1 --master-key &&
    dfs-client mkdir /plain && dfs-client mkdir --encrypt managed /one && dfs-client mkdir --encrypt managed /two &&
    dfs-client mkdir --encrypt managed /plain/inner && dfs-client mkdir --encrypt end-to-end /vault >token &&
    echo secret >small && dfs-client put small /vault/file && dfs-client put small /vault/obsolete &&
    dfs-client put small /one/by-client &&
    s3_restricted_key all && web=http://127.0.0.1:$(gateway_port c g1 web) && login
'

test_expect_success SYSTEM_BOTO3 'S3 stores, copies and reports encrypted objects, and refuses the content of a vault' '
    python3 -B "$srcdir/t/s3/encryption.py" "$s3" "$PWD/c"
'

# The first part exceeds the socket buffers, so the upload has its key before the rekey.
test_expect_success 'a PUT that runs during a rekey completes' '
    { head -c 24000000 /dev/zero && dfs-client rekey /two && echo end; } |
        s3_curl -T - -H "Transfer-Encoding:" -H "Content-Length: 24000004" "$s3/two/running" &&
    test "$(dfs-client get --range 24000000-24000003 /two/running -)" = end && dfs-client rm /two/running
'

test_expect_success 'ETags survive a rekey, a restore and a restart of the gateway' '
    etag="\"$(md5sum <small | cut -c1-32)\"" && s3_curl -T small "$s3/two/etag" && dfs-client snapshot create before &&
    dfs-client rekey /two && s3_curl -T small "$s3/two/etag2" && dfs-client rm /two/etag &&
    dfs-client restore --at before /two/etag && dfs-cluster stop c g1 && dfs-cluster start c g1 &&
    s3=http://127.0.0.1:$(gateway_port c g1 s3) && web=http://127.0.0.1:$(gateway_port c g1 web) && login &&
    s3_curl "$s3/two?prefix=etag" >list && test "$(grep -o "$(md5sum <small | cut -c1-32)" list | wc -l)" = 2 &&
    s3_curl -I "$s3/two/etag" | grep -F "$etag"
'

test_expect_success 'the access key of a user uploads parts to a shared managed directory' '
    machine_add bob --write /plain/inner &&
    on bob dfs-client key add parts --s3 --json --dir /plain/inner >key &&
    (
        AWS_ACCESS_KEY_ID=$(json id key) AWS_SECRET_ACCESS_KEY=$(json secret key) && url=$s3/plain/inner/bob &&
        id=$(s3_curl -X POST "$url?uploads=" | sed -n "s|.*<UploadId>\(.*\)</UploadId>.*|\1|p") &&
        s3_curl -T small "$url?partNumber=1&uploadId=$id" &&
        s3_curl -d "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>$etag</ETag></Part></CompleteMultipartUpload>" \
            "$url?uploadId=$id"
    ) && reads_as /plain/inner/bob small
'

test_expect_success 'the web interface shows which folders are encrypted' '
    api GET "list?path=/one" >out && test "$(json encryption out)" = managed &&
    api GET "list?path=/vault" >out && test "$(json encryption out)" = end-to-end && test "$(json entries.0.name out)" = file &&
    api GET "list?path=/plain" >out && ! grep "\"encryption\"" out && test "$(json entries.inner.encrypted out)" = true &&
    test "$(grep -o "\"encrypted\"" out | wc -l)" = 1
'

test_expect_success BROWSER 'the page marks them, and offers no upload in a vault' '
    node "$srcdir/t/web/encryption.mjs" "$(login_link)"
'

test_expect_success 'it uploads, downloads, renames and restores in a managed folder' '
    random_file big 3000000 1 && api PUT "file?path=/one/web/file" -f -T big && api GET "file?path=/one/web/file" -f | cmp - big &&
    dfs-client stat --json /one/web/file >out && version=$(json version out) &&
    api PUT "file?path=/one/web/file" -f -T small && api GET "file?path=/one/web/file&version=$version" -f | cmp - big &&
    api POST "restore?path=/one/web/file&version=$version" -f && api POST "rename?path=/one/web/file&to=/one/web/moved" -f &&
    api GET "archive?path=/one/web" -f | tar -xOf - web/moved | cmp - big &&
    api POST "rename?path=/one/web/moved&to=/two/moved" -f && api GET "file?path=/two/moved" -f | cmp - big &&
    refused 409 "lose its encryption: use Copy" POST "rename?path=/two/moved&to=/moved" &&
    api POST "rename?path=/two/moved&to=/one/web/moved" -f
'

test_expect_success 'it refuses the content of a vault, and an archive names the vault that it omits' '
    refused 403 "end-to-end encrypted" GET "file?path=/vault/file" &&
    refused 403 "end-to-end encrypted" PUT "file?path=/vault/new" -T small &&
    refused 403 "end-to-end encrypted" GET "archive?path=/vault" &&
    api POST "rename?path=/vault/file&to=/vault/renamed" -f && api POST "remove?path=/vault/renamed" -f &&
    api POST "restore?path=/vault/renamed" -f && reads_as /vault/renamed small &&
    dfs-client mkdir -p --encrypt end-to-end /one/web/vault >token && dfs-client put small /one/web/vault/file &&
    api GET "archive?path=/one/web" -f >web.tar && tar -xf web.tar && cmp big web/moved && test -z "$(ls web/vault)" &&
    grep "^vault: the folder is end-to-end encrypted" NOT-IN-THIS-ARCHIVE.txt
'

test_expect_success 'without the master key, the gateway reports an unavailable key and stores nothing' '
    dfs-cluster stop c && mv c/keys/master-key . && dfs-cluster start c &&
    s3=http://127.0.0.1:$(gateway_port c g1 s3) && web=http://127.0.0.1:$(gateway_port c g1 web) && login &&
    for request in "$s3/two/etag" "-T small $s3/two/new" "-X POST $s3/two/new?uploads="; do
        test_must_fail s3_curl $request >reply && grep "InternalError.*cannot supply its key" reply || return 1
    done &&
    test "$(s3_status -I "$s3/two/etag")" = 500 && s3_curl "$s3/two?prefix=etag" | grep "<Key>etag</Key>" &&
    refused 500 "master key" GET "file?path=/two/etag" && refused 500 "cannot supply its key" GET "archive?path=/two" &&
    test_must_fail dfs-client stat /two/new && s3_curl -T small "$s3/plain/still" && cluster_down c
'

test_done
