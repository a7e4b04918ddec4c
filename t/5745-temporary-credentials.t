#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="AssumeRole issues credentials that narrow an access key, expire, and end with that key"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/clocks.sh"
. "$srcdir/t/lib/gateway.sh"

skip_all_without BOTO3

sts () {
    "$srcdir/build-tools/python/bin/python" -B "$srcdir/t/s3/sts.py" \
        "http://127.0.0.1:$(gateway_port c g1 s3)" "http://127.0.0.1:$(gateway_port c g2 s3)" "$1"
}

test_expect_success 'an ordinary user manages two buckets behind two gateways' '
    cluster_make c --workers 1 --replicas 1 --gateways 2 && patient &&
    sed -i "s/^\( *\)g[12]\$/&\n\1    s3-public = yes/" c/cluster.cfg &&
    set_clock 0 b1 && boot b1 && dfs-cluster start c && s3_key plain &&
    dfs-client share / s3-user --manage && s3_key parent --manage && echo text >file &&
    for bucket in one two; do
        s3_curl -X PUT "$s3/$bucket" && s3_curl -T file "$s3/$bucket/file" || return 1
    done
'

test_expect_success 'a session policy confines a token to its actions and its prefix' 'sts prefix'
test_expect_success 'a multipart upload continues with a new token, but not with another policy' 'sts multipart'
test_expect_success 'presigned URLs and forms carry the token, in both signature versions' 'sts presigned'
test_expect_success AWS_SDK 'the JavaScript SDKs obtain and use tokens' 'node "$srcdir/t/s3/sts.mjs" "$s3"'
test_expect_success 'a token never exceeds its parent' 'sts parent_limits'
test_expect_success 'a token creates no token and publishes nothing' 'sts no_delegation'
test_expect_success 'the parts of different credentials do not combine' 'sts wrong_credentials'
test_expect_success 'a refusal of AssumeRole names its cause' 'sts wrong_requests'
test_expect_success 'many tokens leave no records, and a bounded number of sessions' 'sts many'
test_expect_success 'removing or renewing the parent ends its tokens permanently' 'sts revocation'
test_expect_success 'a token expires, also during an upload' 'sts expiry'
test_expect_success 'a token keeps its limits across a restart of the broker' 'sts restart'

test_done
