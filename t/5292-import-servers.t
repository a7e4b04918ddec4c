#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-client import copies buckets from MinIO, Garage and SeaweedFS, across cut downloads and a restart"
. "${srcdir:-.}/t/lib/cluster.sh"
PATH=$PATH:$srcdir/build-tools/minio/bin:$srcdir/build-tools/sources/bin
skip_all_without LONG
. "$srcdir/t/lib/import.sh"

imports_from () {
    PYTHONPATH=$srcdir/t/sweep "$srcdir/build-tools/python/bin/python" -B "$srcdir/t/s3/import_servers.py" "$s3" "$1"
}

test_expect_success micromamba 'Garage and SeaweedFS are installed' '
    if ! command -v garage || ! command -v weed; then
        env -u RES_OPTIONS micromamba create -q -y -p "$srcdir/build-tools/sources" -c conda-forge garage=2.2 seaweedfs=4.18
    fi
'

test_expect_success BOTO3,MINIO 'MinIO, also with encryption' 'imports_from minio'
test_expect_success BOTO3,garage 'Garage' 'imports_from garage'
test_expect_success BOTO3,weed 'SeaweedFS' 'imports_from seaweedfs'

test_expect_success 'the cluster stops' 'kill "$mock_pid" && cluster_down c'

test_done
