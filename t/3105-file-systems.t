#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Deleted files free their space on ext4, XFS, btrfs and a file system without holes"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
mounts_prereq
skip_all_without XFS_BTRFS
cleanup mounts_down

seed=$DFS_SEED rounds=2
test -z "${DFS_LONG-}" || rounds=20

# new_file_system TYPE SIZE DIRECTORY
new_file_system () {
    rm -f image && truncate -s "$2" image && MOUNTS_TYPE=$1 mounts_loop "$PWD/image" "$3"
}
# Each worker stores every chunk. w4 can neither preallocate nor punch holes.
create_cluster () { # SIZE
    dfs-cluster init "$PWD/c" --base-port 0 --workers 4 --replicas 4 --inline-max 0 &&
        sed -i "s/history = .*/history = 1s\n    upload-timeout = 3s\n    reclaim-grace = 3s/" c/cluster.cfg && patient c/cluster.cfg || return
    for disk in w1:ext4 w2:xfs w3:btrfs w4:ext4; do
        data=$PWD/c/data/${disk%:*}
        mv "$data" label && new_file_system "${disk#*:}" "$1" "$data" && cp -a label/. "$data" && rm -r label || return
    done
    export DFS_CONFIG="$PWD/c/cluster.cfg"
    rm -rf files && mkdir files && dfs-cluster start "$PWD/c" b1 && start && dfs-client mkdir /files
}
start () {
    dfs-cluster start "$PWD/c" w1 w2 w3 &&
        BADDISK_NO_FALLOCATE=1 LD_PRELOAD=$builddir/t/lib/baddisk.so \
            dfs-cluster start "$PWD/c" w4 && for worker in w1 w2 w3 w4; do wait_until 60 worker_is $worker up || return; done
}
crash () {
    for worker in w1 w2 w3 w4; do dfs-cluster kill "$PWD/c" $worker KILL || return; done && start
}
store () { # NAME BYTES
    random_file "files/$1" "$2" "$seed$1" && dfs-client put "files/$1" "/files/$1"
}
remove () { # FILE…
    printf "/%s\n" "$@" | xargs dfs-client rm && rm "$@"
}
intact () {
    rm -rf back && dfs-client get -r /files back && diff -r files back && all_verified
}
# The block counts of files are no evidence on btrfs, so this asks the file system.
used_mib () { # WORKER
    sync -f "c/data/$1" && df -m --output=used "c/data/$1" | tail -n 1
}
note_empty () {
    for worker in w1 w2 w3 w4; do used_mib $worker >$worker.empty || return; done
}
# holds_at_most PERCENT WORKER…: compares the used space with the files. The index and the spare file get 6 MiB.
holds_at_most () {
    limit=$(($(du -sm --apparent-size files | cut -f 1) * $1 / 100 + 6))
    shift
    for worker; do
        held=$(($(used_mib "$worker") - $(cat "$worker.empty")))
        echo "$worker holds $held MiB, and may hold $limit" && test $held -le $limit || return
    done
}
space_returns () {
    wait_until 180 holds_at_most 100 w1 w2 w3 && wait_until 180 holds_at_most 125 w4
}

test_expect_success '60 files of 3 MiB take their size on each file system' '
    create_cluster 10G && note_empty &&
    for n in $(seq 10 69); do store f$n 3145728 || return 1; done &&
    wait_until 60 holds_at_most 100 w1 w2 w3 w4 && ! holds_at_most 90 w3
'

test_expect_success 'holes free the space of a few files' '
    remove files/f?1 && space_returns
'

test_expect_success 'deleting four of five files frees all of their space' '
    remove files/f?[2346789] && wait_until 180 holds_at_most 100 w1 w2 w3 w4 && intact
'

test_expect_success 'btrfs frees volumes whose chunks share allocations, as those of release 4 do' '
    for n in $(seq 10 29); do store g$n 3145728 || return 1; done && dfs-cluster stop "$PWD/c" w3 &&
    for volume in c/data/w3/volumes/*.vol; do
        cp -p --reflink=never --sparse=never $volume c/data/w3/copy && mv c/data/w3/copy $volume || return 1
    done && sync -f c/data/w3 && dfs-cluster start "$PWD/c" w3 &&
    remove files/f?5 files/g?[1-9] && space_returns && intact
'

# draw SEED COUNT LIMIT: prints random numbers from 1 to LIMIT.
draw () {
    awk -v seed="$1" -v count="$2" -v limit="$3" 'BEGIN { srand(seed); while (count--) print int(rand() * limit) + 1 }'
}
random_round () { # SEED
    for size in $(draw "$1" 8 9000000) $(draw "$1" 8 150000); do store "r$1-$size" "$size" || return; done
    random_file noise 1000 "$1" && find files -type f | sort | shuf --random-source=noise | tail -n +"$(draw "$1" 1 15)" >doomed || return
    # shellcheck disable=SC2046 # the names have no spaces
    remove $(cat doomed) && sleep "$(draw "$1" 1 12)" && crash && space_returns
}
test_expect_success 'random writes, deletions and kills leave no waste' '
    for round in $(seq $rounds); do random_round $((seed + round)) || return 1; done && store last 1 && intact &&
    cluster_down c && mounts_down && rm -rf c
'

fill () { # WORKER
    { cat /dev/zero; sync -f "c/data/$1"; cat /dev/zero; } >"c/data/$1/foreign" 2>/dev/null
    # The worker itself would leave this much free.
    truncate -s -3M "c/data/$1/foreign" && sync -f "c/data/$1" && wait_until 60 condition_is "$1" full
}
test_expect_success 'full disks take files again after a kill and a deletion' '
    create_cluster 320M && for n in $(seq 10 49); do store f$n 2000000 || return 1; done && crash &&
    for full in w1 w2 w3 w4; do fill $full || return 1; done && crash && remove files/f?[1-9] &&
    for full in w1 w2 w3 w4; do wait_until 180 condition_is $full ok || return 1; done &&
    store again 500000 && intact && cluster_down c && mounts_down
'

for type in ext4 xfs btrfs; do
    test_expect_success LONG "the store's crash and space tests pass on $type" '
        new_file_system $type 10G "$PWD/$type" &&
        for name in basic damage fault heal space tend; do
            TMPDIR=$PWD/$type env -u DFS_LONG "$builddir/t/unit/worker/store/store_$name" || return 1
        done && umount $type
    '
done

test_done
