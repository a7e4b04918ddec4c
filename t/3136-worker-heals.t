#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A worker repairs its own files, and the health returns to ok without a command"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/bucket.sh"
disk=$PWD/c/data/w1
export BADDISK="$disk/" BADDISK_SAYS="$PWD/fault"

start () {
    LD_PRELOAD=$builddir/t/lib/baddisk.so dfs-cluster start c "$@"
}
put_one () {
    files=$((${files:-0} + 1)) && random_file file 300000 $files && dfs-client put file /$files
}
# Forgets the log and the incidents of the previous case.
begin () {
    rm -f "$disk/last-damage" && : >c/logs/w1.log
}
logs () {
    wait_until 60 grep -a "$1" "c/logs/${2:-w1}.log"
}
heals () {
    wait_until 90 health_is ok && copies_verified $((2 * files)) && wait_until 90 health_is ok
}

test_expect_success 'both workers have each chunk' '
    cluster_make c --workers 2 --replicas 2 && patient && no_scrub && start && put_one
'

test_expect_success 'a deleted index is rebuilt while the worker runs' '
    begin && rm "$disk/index/data.mdb" && logs disk_reopened && heals && ! grep -a restarting c/logs/w1.log
'

test_expect_success 'the replicas that an older copy of a volume lacks are replaced' '
    begin && cp "$disk/volumes/00000001.vol" older && put_one && cp older "$disk/volumes/00000001.vol" &&
    logs disk_reopened && heals
'

test_expect_success 'a disk is used again after write errors' '
    begin && echo "grow EIO" >fault && random_file large 3000000 0 && test_must_fail dfs-client put --timeout 3 large /large &&
    wait_until 60 status_says DISK_FAILING && rm fault && heals && put_one
'

test_expect_success 'a disk fails if its label becomes unreadable, even if nobody uses it' '
    begin && echo "any EIO dfs-mark" >fault && test_when_finished "rm -f fault" &&
    wait_until 30 status_says DISK_FAILING && rm fault && heals
'

test_expect_success 'a start waits for the disk, and survives a truncated index and a damaged epoch' '
    dfs-cluster stop c w1 && begin && truncate -s 8192 "$disk/index/data.mdb" && sed -i "1s/^1/9/" "$disk/epoch" &&
    echo "read EIO" >fault && { start w1 & } && logs restarting && rm fault && wait $! && heals && put_one
'

test_expect_success 'the printed remedy replaces a lost label' '
    begin && rm "$disk/dfs-mark" && wait_until 60 status_says "RESTART_WOULD_FAIL.*--force" && dfs-cluster stop c w1 &&
    test_must_fail dfs-worker --node w1 2>err && eval "$(grep -o "dfs-worker --node.*--force" err)" && start w1 && heals
'

test_expect_success 'the index of a bucket is rebuilt too' '
    s3_start && add_bucket cold && rm c/data/cold/bucket-index/data.mdb && logs index_damaged cold &&
    wait_until 60 test -e c/data/cold/bucket-index/data.mdb && heals && cluster_down c
'

test_done
