#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="mc and the presigned requests of SDKs have the same results on MinIO and on dfs"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/import.sh"

compare () {
    "$srcdir/build-tools/python/bin/python" -B "$srcdir/t/s3/minio_clients.py" "$old" "$s3" "$@"
}

test_expect_success MINIO 'both servers have a webhook' '
    { python3 "$srcdir/t/s3/receiver.py" got >port & } && receiver=$! && wait_until 60 test -s port &&
    url=http://127.0.0.1:$(cat port)/ && printf "webhooks\n    APP\n        url = $url\n" >>c/cluster.cfg && dfs-cluster reload c g1 &&
    export MINIO_NOTIFY_WEBHOOK_ENABLE_APP=on MINIO_NOTIFY_WEBHOOK_ENDPOINT_APP=$url MINIO_SITE_REGION=us-east-1 && start_minio &&
    dfs-client admin webhook | grep APP
'
test_expect_success MINIO,BOTO3 'mc works in both directions' 'compare mc'
test_expect_success MINIO,MINIO_SDK 'the presigned requests of the Python SDKs work' 'compare python'
test_expect_success MINIO,BOTO3,AWS_SDK 'the presigned requests of the JavaScript SDK work' 'compare javascript'

for pid in ${minio-} ${receiver-} $mock_pid; do end_job "$pid"; done
test_expect_success 'the cluster stops' 'cluster_down c'

test_done
