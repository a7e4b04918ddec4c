#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A bucket worker works with real S3 servers, which check signatures and paginate listings"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/bucket.sh"
. "$srcdir/t/lib/gateway.sh"

PATH=$PATH:$srcdir/build-tools/minio/bin

# store_cases URL [VARIABLE=VALUE...]: runs the store's cases against that bucket, with the current key.
# One case measures memory, so AddressSanitizer must not hold much freed memory back.
store_cases () {
    printf "access-key = %s\nsecret-key = %s\n" "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY" >credentials &&
        chmod 600 credentials && url=$1 && shift &&
        env DFS_TEST_BUCKET="$url" DFS_TEST_CREDENTIALS="$PWD/credentials" DFS_TEST_LOG=1 "$@" \
            ASAN_OPTIONS="${ASAN_OPTIONS-}:quarantine_size_mb=4" \
            "$builddir/t/unit/worker/bucket/bucket_basic"
}
# policy_cases URL [OPTION…]: a new cluster moves two files to that bucket, reads them, and deletes their objects. The
# key is that of the last store_cases.
policy_cases () (
    url=$1 && shift && rm -rf c && cold_cluster --workers 2 &&
        add_bucket cold --bucket "$url/policy" --bucket-credentials "$PWD/credentials" "$@" &&
        wait_until 30 worker_is cold up && dfs-client admin policy set default --bucket-after 0 &&
        random_file plain 5500000 1 && text_file text 3000000 2 && dfs-client put -q plain text / &&
        wait_until 60 stored 3 0 && listed "$url" 3 && reads_back /plain /text && all_verified &&
        dfs-client rm /plain /text && wait_until 60 listed "$url" 0 && cluster_down c
)
# listed URL N: the server lists N objects of chunks for policy_cases.
listed () {
    s3_curl --noproxy "*" ${ca:+--cacert "$ca"} "$1?list-type=2&prefix=policy" >listing &&
        test "$(grep -o "[.]v1</Key>" listing | wc -l)" -eq "$2"
}
minio_is_ready () {
    s3=$(sed -n "s|^.*API: *\(https://127.0.0.1:[1-9][0-9]*\).*|\1|p" minio.log) && test -n "$s3" &&
        s3_curl --noproxy "*" --cacert certs/public.crt -X PUT "$s3/cold"
}

test_expect_success 'the gateway of another cluster serves as the bucket' '
    cluster_up remote --workers 1 --gateways 1 && s3_key bucket && s3_curl --noproxy "*" -X PUT "$s3/cold" &&
    store_cases "$s3/cold/dfs" ${DFS_LONG:+DFS_TEST_OBJECTS=1010}
'

test_expect_success LONG 'a policy moves chunks to that gateway' '
    policy_cases "$s3/cold"
'

test_expect_success 'the gateway refuses a wrong secret, and the error says so' '
    (AWS_SECRET_ACCESS_KEY=wrong && test_must_fail store_cases "$s3/cold/dfs") >out 2>&1 &&
    grep "403 SignatureDoesNotMatch: check the credentials" out && cluster_down remote
'

test_expect_success MINIO 'MinIO serves as the bucket, over TLS with a private certificate authority' '
    mkdir certs && openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=minio \
        -addext subjectAltName=IP:127.0.0.1 -keyout certs/private.key -out certs/public.crt &&
    AWS_ACCESS_KEY_ID=dfs-test AWS_SECRET_ACCESS_KEY=dfs-test-secret && {
        HOME=$PWD MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY \
            MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CALLHOME_ENABLE=off \
            minio server --address 127.0.0.1:0 --certs-dir "$PWD/certs" "$PWD/minio" >minio.log 2>&1 &
    } && minio=$! && wait_until 60 minio_is_ready &&
    store_cases "$s3/cold" DFS_TEST_CA="$PWD/certs/public.crt" ${DFS_LONG:+DFS_TEST_OBJECTS=1010}
'

test_expect_success MINIO 'a policy moves chunks to MinIO, and reclaim leaves no version of them' '
    ca=$PWD/certs/public.crt &&
    s3_curl --noproxy "*" --cacert "$ca" -X PUT -H "x-amz-bucket-object-lock-enabled: true" "$s3/versioned" &&
    policy_cases "$s3/versioned" --bucket-ca "$ca" &&
    s3_curl --noproxy "*" --cacert "$ca" "$s3/versioned?versions=" >listing &&
    grep "<VersionId>[0-9a-f]" listing && ! grep "[.]v1</Key>" listing
'

test_expect_success MINIO 'a certificate of an unknown authority is refused' '
    test_must_fail store_cases "$s3/cold" DFS_TEST_CASE=chunks_survive_a_restart >out 2>&1 && grep "LIST failed: .*certificate" out &&
    kill "$minio" && { wait "$minio" || :; }
'

test_done
