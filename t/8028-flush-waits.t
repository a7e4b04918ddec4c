#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Programs wait for few disk flushes with close=replicated, and for one in fsync and in a default close

Each workload runs twice, the second time with every sync of the servers delayed by 200 ms. The
difference gives the number of successive flushes for which it has waited. A changing load would
distort that number, so only make check-flush-waits checks the upper limits."
if test -z "${NETWORK_READY-}" && unshare -n ip link set lo up 2>/dev/null; then
    exec env NETWORK_READY=1 unshare -n "${TEST_SHELL_PATH:-sh}" "$0" "$@"
fi
test -z "${NETWORK_READY-}" || ip link set lo up
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/carried.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/samba.sh"
fuse_prereq
skip_all_without FUSE

files=10
test_have_prereq IDLE && files=100 && samba_prereq
seed=0

# new_tree NAME: creates files of 1 to 60 KB. They differ from all others, because dfs does not
# store a known chunk again.
new_tree () {
    for size in 1000 3000 8000 20000 60000; do
        seed=$((seed + 1)) && random_file content $((files * size / 5)) $seed &&
            mkdir -p "$1/$size" && split -b $size content "$1/$size/" || return 1
    done
}
# timed WORKLOAD NAME [FAULT]: sets ms. The functions before_WORKLOAD and after_WORKLOAD are not timed.
timed () {
    new_tree "$2" && "before_$1" "$2" && sync early && echo "${3-}" >fault && begun=$(date +%s%3N) &&
        "do_$1" "$2" && ms=$(($(date +%s%3N) - begun)) && rm fault && "after_$1" "$2"
}
# waits WORKLOAD MIN MAX: checks the flushes for each 100 files. Load can only lengthen the delayed
# run, so the lower limit applies to its whole duration.
waits () {
    timed "$1" "$1-fast" && fast=$ms && timed "$1" "$1-slow" "sync EBUSY" &&
        flushes=$(((ms - fast) * 100 / 200 / files)) &&
        echo "$1: $fast ms, and $ms ms with delays: $flushes flushes for 100 files" | tee -a results &&
        test $((ms * 100 / 200 / files)) -ge "$2" && { ! have_IDLE || test $flushes -le "$3"; }
}
case_failed () {
    rm -f fault
}
# The other mount reads the copy, so that it does not come from the writer's cache.
is_copied () {
    diff -r -x .git "$1" "default/$1"
}
commit_all () {
    git -C "$1" add . && git -C "$1" -c user.name=test -c user.email=test@example.org commit -q -m test
}

test_expect_success 'three brokers and three workers serve two mounts' '
    cluster_make c --brokers 3 --workers 3 --replicas 2 && slow_heartbeats &&
    LD_PRELOAD=$builddir/t/lib/baddisk.so BADDISK=/c/data/ BADDISK_SAYS=$PWD/fault dfs-cluster start c &&
    mount_key && mkdir default early && mount_at default && mount_at early close=replicated
'

# The files exist already, so that only close has a change to commit.
before_close () { cp -r --attributes-only "$1" default; }
do_close () { for file in "$1"/*/*; do dd if="$file" of="default/$file" bs=64k conv=notrunc status=none || return 1; done; }
after_close () { diff -r "$1" "early/$1"; }
test_expect_success 'a default close waits for one flush' 'waits close 100 150'

before_append () { cat "$1"/60000/* >all && head -c $((files * 8192)) all >log; }
do_append () { dd if=log of="$mount/$1.$mount" bs=8k oflag=sync status=none; }
after_append () { dfs-client cat "/$1.$mount" >stored && cmp log stored; }
test_expect_success 'a synced append waits for one flush by default' 'mount=default && waits append 80 150'
test_expect_success 'a synced append waits for one flush with the option too' 'mount=early && waits append 80 150'

before_tar () { tar cf tree.tar "$1"; }
do_tar () { tar xf tree.tar -C early; }
after_tar () { is_copied "$1"; }
test_expect_success IDLE 'tar waits for at most 0.3 flushes for each file' 'waits tar 0 30'

before_cp () { :; }
do_cp () { cp -r "$1" early; }
after_cp () { is_copied "$1"; }
test_expect_success IDLE 'so does cp -r' 'waits cp 0 30'

before_rsync () { :; }
do_rsync () { rsync -a "$1" early; }
after_rsync () { is_copied "$1"; }
test_expect_success IDLE,rsync 'so does rsync -a' 'waits rsync 0 30'

before_rm () { cp -r "$1" early; }
do_rm () { rm -r "early/$1"; }
after_rm () { test ! -e "default/$1"; }
test_expect_success IDLE 'so does rm -r' 'waits rm 0 30'

before_chmod () { cp -r "$1" early; }
do_chmod () { chmod -R 750 "early/$1"; }
after_chmod () { test "$(find "default/$1" -type f -perm 750 | wc -l)" = $files; }
test_expect_success IDLE 'so does chmod -R' 'waits chmod 0 30'

before_clone () { git init -q "$1" && commit_all "$1"; }
do_clone () { git clone -q --no-local "$1" "early/$1"; }
after_clone () { is_copied "$1"; }
test_expect_success IDLE,git 'so does git clone' 'waits clone 0 30'

before_checkout () { before_clone "$1" && new_tree "$1" && commit_all "$1" && do_clone "$1" && git -C "$1" checkout -q HEAD~; }
do_checkout () { git -C "early/$1" checkout -q HEAD~; }
after_checkout () { is_copied "$1"; }
test_expect_success IDLE,git 'so does a git checkout that changes every file' 'waits checkout 0 30'

before_smb () { :; }
do_smb () { smb root "mkdir $1; cd $1; lcd $1; recurse; prompt; mput *"; }
after_smb () { is_copied "$1"; }
test_expect_success IDLE,SAMBA,SMB 'so does a copy through Samba' '
    mkdir /srv/office/files && mount --bind early /srv/office/files && test_when_finished "umount -l /srv/office/files" &&
    samba_add_users && samba_up && test_when_finished samba_kill && waits smb 0 30
'

test_expect_success 'the cluster stops cleanly' 'umount default early && cluster_down c'

test ! -f results || sed "s,^,# ," results
test_done
