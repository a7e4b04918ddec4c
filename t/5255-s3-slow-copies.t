#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="An S3 copy that reads its data keeps the client waiting, and never disguises a failure"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

# slow NAME PATH [CURL-OPTION…]: starts a copy of /plain/big, with a key that needs more than 20 s to read it.
# The reply goes to NAME.xml, and the exit status of curl to NAME.status.
slow () {
    slow_name=$1 slow_path=$2 && shift 2 && s3_key "$slow_name" && dfs-client admin limit set "$slow_name" --read 256KiB || return
    {
        s3_curl -X PUT -H "x-amz-copy-source: plain/big" -o "$slow_name.xml" "$@" "$s3/$slow_path"
        echo $? >"$slow_name.status"
    } &
    copies="$copies $!"
}
slow_part () { # NAME PATH [CURL-OPTION…]
    part_id=$(s3_curl -X POST "$s3/$2?uploads=" | sed -n "s/.*<UploadId>\(.*\)<.UploadId>.*/\1/p") &&
        part_name=$1 part_path="$2?partNumber=1&uploadId=$part_id" && shift 2 && slow "$part_name" "$part_path" "$@"
}
# kept_alive NAME: checks that whitespace precedes the result.
kept_alive () {
    cat "$1.xml" && test "$(cat "$1.status")" = 0 && grep "^  *<Copy[A-Za-z]*Result" "$1.xml"
}

test_expect_success 'slow copies of each kind run in parallel' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 --master-key && dfs-client mkdir /plain &&
    dfs-client bucket set --versioning enabled /plain && dfs-client mkdir --encrypt managed /secret /full &&
    dfs-client quota /full 1000 && random_file big 7000000 1 && md5=$(md5sum <big | cut -c 1-32) &&
    dfs-client admin policy create small --replicas 1 --chunk-size 256KiB && dfs-client admin policy assign small /plain &&
    dfs-client put big /plain/big && range="X-Amz-Copy-Source-Range: bytes=0-6999999" &&
    slow checksum plain/checksum -H "x-amz-checksum-algorithm: SHA256" && slow object secret/object && slow refused full/object &&
    slow_part part plain/part && slow_part range plain/range -H "$range" && wait $copies
'

test_expect_success 'CopyObject sends whitespace while it computes a checksum or encrypts the data' '
    kept_alive checksum && grep ChecksumSHA256 checksum.xml && kept_alive object && dfs-client cat /secret/object | cmp - big
'

test_expect_success 'UploadPartCopy sends whitespace while it computes the ETag' '
    kept_alive part && kept_alive range && grep $md5 part.xml && grep $md5 range.xml
'

test_expect_success 'a copy that fails after status 200 has an incomplete reply without a document' '
    test "$(cat refused.status)" = 18 && test_must_fail grep "<[A-Z]" refused.xml && test_must_fail dfs-client stat /full/object
'

test_expect_success 'the cluster stops' 'cluster_down c'

test_done
