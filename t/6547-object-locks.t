#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A locked version survives mounts and administrators, and lifecycle rules survive the leader"
. "${srcdir:-.}/t/lib/mounts.sh"
. "$srcdir/t/lib/cluster.sh"
fuse_prereq

# refused TEXT COMMAND…: the command fails, and its message contains TEXT.
refused () {
    text=$1 && shift && test_must_fail "$@" >out 2>&1 && cat out && grep -q -e "$text" out
}
is_intact () {
    dfs-client version cat /top/safe/dump "$id" >got && cmp dump got
}
# versions_are N PATH: there are N versions and markers at and below PATH.
versions_are () {
    dfs-client version list --json "$2" >list.json && test "$(grep -o version_id list.json | wc -l)" = "$1"
}

test_expect_success 'an encrypted bucket locks its versions in compliance mode, up to the limit' '
    cluster_make c --brokers 3 --workers 2 --replicas 2 --master-key && patient c/cluster.cfg &&
    printf "objects\n    max-compliance-lock = 30d\n    lifecycle-day = 1s\n" >>c/cluster.cfg &&
    dfs-cluster start "$PWD/c" && dfs-client mkdir /top && dfs-client mkdir --encrypt managed /top/safe &&
    dfs-client snapshot create early &&
    refused max-compliance-lock dfs-client bucket set --object-lock --retention compliance --for 31d /top/safe &&
    dfs-client bucket set --object-lock --retention compliance --for 30d /top/safe &&
    random_file dump 300000 1 && dfs-client put -q dump /top/safe/dump &&
    versions_are 1 /top/safe && id=$(json 0.version_id list.json) &&
    refused max-compliance-lock dfs-client version lock --retention compliance --for 40d /top/safe/dump
'

test_expect_success 'an administrator has no way around the lock' '
    refused compliance dfs-client version remove --bypass-governance /top/safe/dump "$id" &&
    refused compliance dfs-client version lock --bypass-governance --retention compliance --for 1d /top/safe/dump &&
    refused "object lock" dfs-client mv /top /moved &&
    refused "locked object versions" dfs-client admin policy set default --replicas 1 --min-replicas 1 &&
    refused locked dfs-client admin encryption shred --force /top/safe &&
    refused "cannot be rewritten" dfs-client rekey --rewrite /top/safe &&
    dfs-client restore --at early /top && is_intact &&
    test_expect_code 5 dfs-client rm --purge -r --force /top && is_intact
'

test_expect_success FUSE 'a mount only adds versions' '
    dfs-client version restore /top/safe/dump "$id" && mkdir -p mnt && mount_at mnt cache=0s &&
    echo more >>mnt/top/safe/dump && : >mnt/top/safe/dump && mv mnt/top/safe/dump mnt/top/safe/moved &&
    test_must_fail rm -r mnt/top && umount mnt && is_intact
'

test_expect_success 'the next leader applies the rules, and they spare locked versions' '
    mkdir tree && for i in $(seq 50); do echo $i >tree/$i || return 1; done && dfs-client put -q -r tree /logs &&
    dfs-client bucket set --versioning enabled /logs &&
    dfs-client bucket rule add --expire-after 1d --noncurrent-after 1d /top/safe all &&
    leader=$(who_leads) && dfs-client bucket rule add --expire-after 2d --noncurrent-after 1d /logs all &&
    dfs-cluster kill c "$leader" KILL && wait_until 120 versions_are 0 /logs && is_intact &&
    dfs-cluster start "$PWD/c" "$leader"
'

test_expect_success 'every namespace is consistent' '
    cluster_down c &&
    for broker in b1 b2 b3; do dfs-broker --config "$DFS_CONFIG" --node $broker --fsck || return 1; done
'

test_done
