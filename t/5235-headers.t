#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="S3 headers, tags and ETags describe the current content, whichever interface wrote it"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"
fuse_prereq
rounds=1
test -z "${DFS_LONG-}" || rounds=30

etags () { # KEY…
    for key; do s3_curl -o /dev/null -w "%header{etag}\n" "$s3/bucket/$key" || return; done
}

test_expect_success OLD 'release 4 gives restored files one ETag' '
    release 4 cluster_up old --workers 1 --replicas 1 --gateways 1 && export DFS_CONFIG=$PWD/old/cluster.cfg && s3_key first &&
    for key in put d/a d/b; do echo $key | dfs-client put -p - /bucket/$key || return 1; done &&
    s3_curl -X PUT -d x "$s3/bucket/s3" && dfs-client rm -r /bucket/d && dfs-client restore /bucket/d &&
    etags put s3 >right && test "$(etags d/a)" = "$(etags d/b)" && release 4 dfs-cluster stop old
'
test_expect_success OLD 'the upgrade changes only those ETags' '
    dfs-cluster start old && s3_key second && etags d/a d/b >>right && test "$(sort -u right | wc -l)" = 4 &&
    dfs-client admin upgrade && etags put s3 d/a d/b | test_cmp right -
'
renames_are_shown () {
    dfs-client mv /bucket/d/a /bucket/d/c && dfs-client mv /bucket/d/c /bucket/d/a && grep -q '"d/c"' stream
}
test_expect_success OLD 'an event has the ETag of such a file' '
    { s3_curl -N "$s3/bucket?events=s3%3AObjectCreated%3APut" >stream & } && watcher=$! && wait_until 30 renames_are_shown &&
    dfs-cluster stop old g1 && wait $watcher && cluster_down old && grep -F "$(sed -n 3p right)" stream
'

test_expect_success FUSE,BOTO3 'a user has three buckets, a mount and a web session' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 --master-key && s3_restricted_key all && login s3-user &&
    dfs-client mkdir --encrypt managed /encrypted && dfs-client mkdir --encrypt managed /Other &&
    dfs-client --user s3-user mkdir -p /plain/d /versioned/d /encrypted/d &&
    dfs-client bucket set --versioning enabled /versioned && mkdir mnt && DFS_USER=s3-user mount_at mnt cache=0s
'
for bucket in plain versioned encrypted; do
    test_expect_success FUSE,BOTO3 "$bucket: the objects match the model" '
        DFS_USER=s3-user "$srcdir/build-tools/python/bin/python" -B "$srcdir/t/s3/headers.py" \
            "$s3" "http://127.0.0.1:$(gateway_port c g1 web)" $bucket $bucket$DFS_SEED $rounds
    '
done
test_expect_success FUSE,BOTO3 'the cluster stops, and its metadata is consistent' '
    umount mnt && cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
