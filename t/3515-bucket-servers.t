#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The store of a bucket worker works with real S3 servers, which check signatures and paginate listings"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

PATH=$PATH:$srcdir/build-tools/minio/bin
command -v minio >/dev/null && test_set_prereq MINIO

# store_cases URL [VARIABLE=VALUE...]: runs the store's cases against that bucket, with the current key.
store_cases () {
    printf "access-key = %s\nsecret-key = %s\n" "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY" >credentials &&
        chmod 600 credentials && url=$1 && shift &&
        env DFS_TEST_BUCKET="$url" DFS_TEST_CREDENTIALS="$PWD/credentials" DFS_TEST_LOG=1 "$@" \
            "$builddir/t/unit/worker/bucket/bucket_basic"
}
minio_is_ready () {
    s3=$(sed -n "s|^.*API: *\(https://127.0.0.1:[1-9][0-9]*\).*|\1|p" minio.log) && test -n "$s3" &&
        s3_curl --noproxy "*" --cacert certs/public.crt -X PUT "$s3/cold"
}

test_expect_success 'the gateway of another cluster serves as the bucket' '
    cluster_up c --workers 1 --gateways 1 && s3_key bucket && s3_curl --noproxy "*" -X PUT "$s3/cold" &&
    store_cases "$s3/cold/dfs" DFS_TEST_OBJECTS=1010
'

test_expect_success 'the gateway refuses a wrong secret, and the error says so' '
    (AWS_SECRET_ACCESS_KEY=wrong && test_must_fail store_cases "$s3/cold/dfs") >out 2>&1 &&
    grep "403 SignatureDoesNotMatch: check the credentials" out && cluster_down c
'

test_expect_success MINIO 'MinIO serves as the bucket, over TLS with a private certificate authority' '
    mkdir certs && openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=minio \
        -addext subjectAltName=IP:127.0.0.1 -keyout certs/private.key -out certs/public.crt &&
    AWS_ACCESS_KEY_ID=dfs-test AWS_SECRET_ACCESS_KEY=dfs-test-secret && {
        HOME=$PWD MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY \
            MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CALLHOME_ENABLE=off \
            minio server --address 127.0.0.1:0 --certs-dir "$PWD/certs" "$PWD/minio" >minio.log 2>&1 &
    } && minio=$! && wait_until 60 minio_is_ready &&
    store_cases "$s3/cold" DFS_TEST_CA="$PWD/certs/public.crt" DFS_TEST_OBJECTS=1010
'

test_expect_success MINIO 'a certificate of an unknown authority is refused' '
    test_must_fail store_cases "$s3/cold" >out 2>&1 && grep "LIST failed: .*certificate" out &&
    kill "$minio" && { wait "$minio" || :; }
'

test_done
