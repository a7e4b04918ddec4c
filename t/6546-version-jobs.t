#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A directory of format level 3 gets versioning: hard links, a leader kill, restores and erasure"
old_release=3
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/gateway.sh"
. "${srcdir:-.}/t/lib/releases.sh"
fuse_prereq

skip_all_without OLD,FUSE

DFS_CONFIG=$PWD/c/cluster.cfg
export DFS_CONFIG

labeling_is () {
    dfs-client bucket show --json /big >bucket.json && test "$(json labeling bucket.json)" = "$1"
}
# versions PATH: prints the number of versions and markers of the files at and below PATH.
versions () {
    dfs-client version list "$1" >versions.out && grep -c "^\(null\|[0-9a-f]\{16\}\) " versions.out
}
level_is_available () {
    dfs-client status --json >status.json && test "$(json level_next status.json)" = $new_level
}
# Each round doubles the names in /big by a restore, which copies no data.
grow () {
    for round in $(seq "$1"); do
        dfs-client snapshot create "round-$round" >/dev/null &&
            dfs-client restore -q --at "round-$round" --to "/big/copy-$round" /big || return 1
    done
}

test_expect_success 'release 3 stores files and hard links, and the cluster is upgraded' '
    old cluster_up c --brokers 3 --workers 1 --replicas 1 --gateways 1 --master-key &&
    mkdir -p tree/sub && for i in $(seq 60); do echo $i >tree/sub/$i || return 1; done &&
    old dfs-client put -q -r tree /big && old grow 8 && echo linked >linked &&
    old dfs-client mkdir /small /plain && old dfs-client put linked /small/one &&
    mkdir -p mnt/m && old dfs-mount "$PWD/mnt/m" &&
    ln mnt/m/small/one mnt/m/small/two && ln mnt/m/small/one mnt/m/big/link && umount mnt/m &&
    old dfs-cluster stop "$PWD/c" && dfs-cluster start "$PWD/c" && wait_until 60 level_is_available &&
    test_must_fail dfs-client bucket set --versioning enabled /plain && dfs-client admin upgrade
'

test_expect_success 'hard links are named, and prevent versioning' '
    test_must_fail dfs-client bucket set --versioning enabled /small >out 2>&1 && cat out &&
    grep -q one out && grep -q two out && grep -q -e --split-links out &&
    test_must_fail dfs-client bucket set --versioning enabled /big >out 2>&1 && grep -q link out &&
    labeling_is false && test "$(json versioning bucket.json)" != enabled
'

test_expect_success 'the next leader finishes the labeling job' '
    leader=$(who_leads) && dfs-client bucket set --versioning enabled --split-links /big &&
    dfs-cluster kill c $leader KILL && wait_until 120 labeling_is false &&
    dfs-broker --config "$DFS_CONFIG" --node $leader --fsck &&
    dfs-cluster start "$PWD/c" $leader && dfs-client admin audit >audit && grep "turned 1 hard link in the bucket /big " audit &&
    echo new | dfs-client put - /big/link && dfs-client cat /small/one >out && test_cmp linked out &&
    dfs-client version cat /big/link null >out && test_cmp linked out
'

test_expect_success 'a restore adds versions, and a copy has none' '
    dfs-client snapshot create before && echo changed | dfs-client put - /big/sub/1 && dfs-client rm /big/sub/2 &&
    dfs-client restore --at before /big/sub && dfs-client cat /big/sub/1 >out && test_cmp tree/sub/1 out &&
    test $(versions /big/sub) = 64 &&
    dfs-client cp -r /big/sub /copied && test_must_fail dfs-client version list /copied &&
    dfs-client cat /copied/1 >out && test_cmp tree/sub/1 out
'

test_expect_success 'history prune keeps the versions, and rm --purge deletes them' '
    dfs-client admin history prune /big/sub && test $(versions /big/sub) = 64 &&
    dfs-client rm --purge /big/sub/1 && test $(versions /big/sub) = 61
'

test_expect_success 'a gateway of release 3 is refused only in the versioned bucket' '
    dfs-cluster stop "$PWD/c" g1 && old dfs-cluster start "$PWD/c" g1 &&
    test "/proc/$(cluster_pid c g1)/exe" -ef "$(release_prefix 3)/bin/dfs-gateway" && s3_key old &&
    s3=http://127.0.0.1:$(gateway_port c g1 s3) && s3_curl "$s3/small/one" >out && test_cmp linked out &&
    test_must_fail s3_curl "$s3/big/link" && test_must_fail s3_curl "$s3/big?versions=" &&
    test_must_fail s3_curl -T linked "$s3/big/link" && test_must_fail s3_curl -X DELETE "$s3/big/link" &&
    s3_curl -T linked "$s3/small/new" && test $(versions /big/link) = 2 &&
    old dfs-client cat /big/link >out && grep -qx new out
'

test_expect_success 'every namespace is consistent' '
    cluster_down c &&
    for broker in b1 b2 b3; do dfs-broker --config "$DFS_CONFIG" --node $broker --fsck || return 1; done
'

test_done
