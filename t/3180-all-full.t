#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="All of a cluster on one small disk, which fills: by its users, and by others to the last byte. Nothing is lost, it serves, starts again, and goes on"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
mounts_prereq
# The disk of the namespace does what `says` has.
BADDISK=/data/b1/namespace/ BADDISK_SAYS=$PWD/says
export BADDISK BADDISK_SAYS
start () {
    LD_PRELOAD=$builddir/t/lib/baddisk.so dfs-cluster start "$PWD/c"
}

test_expect_success MOUNTS 'a cluster on a disk of 224 MiB' '
    truncate -s 224M img && mounts_loop "$PWD/img" "$PWD/c" && rmdir c/lost+found &&
    dfs-cluster init "$PWD/c" --base-port 0 --workers 1 --replicas 1 --chunk-size 1MiB &&
    perl -pi -e "s{history = .*}{history = 1s\n    upload-timeout = 3s\n    reclaim-grace = 3s}" c/cluster.cfg &&
    DFS_CONFIG=$PWD/c/cluster.cfg && export DFS_CONFIG && patient && start && wait_until 60 health_is ok
'

all_there () {
    rm -rf back && mkdir back && dfs-client get $(sed "s|^|/f|" there) back && for i in $(cat there); do
        cmp f$i back/f$i || return 1
    done
}
free_kib () {
    df --output=avail c | tail -n 1 | tr -d " "
}
# fill_up FROM SIZE: puts files until one is refused for want of room; what was taken is in `there`. On a
# busy machine one may run out of time.
fill_up () {
    for next in $(seq $1 $(($1 + 99))); do
        random_file f$next $2 $next && if dfs-client put --timeout 30 f$next /f$next 2>err; then
            echo $next >>there
        else
            test $? -eq 1 && cat err && grep "no space left" err && return
        fi
    done
    return 1
}
# What was refused in the middle gives its room back a little later.
fill_rest () {
    for round in 2 3 4; do
        ! wait_at_most 10 condition_is w1 full || return 0
        fill_up ${round}00 1000000 || return 1
    done
    return 1
}

test_expect_success MOUNTS 'it is filled until it refuses, and says that there is no space left' '
    fill_up 1 20000000 && test $(wc -l <there) -ge 5 && all_there && fill_rest && test_expect_code 3 dfs-client stat /f$next
'

test_expect_success MOUNTS 'everything is started again while it is full' '
    dfs-cluster stop "$PWD/c" && start && wait_until 60 worker_is w1 up && all_there
'

# The broker knows of room for two more.
room () {
    dfs-client status --json >s.json && test "$(json workers.0.state s.json)" = up && test "$(json workers.0.bytes_free s.json)" -gt 42000000
}
test_expect_success MOUNTS 'files are removed, and others take their place' '
    for i in 1 2 3; do dfs-client rm /f$i || return 1; done && sed -i 1,3d there &&
    wait_until 120 room && wait_until 60 condition_is w1 ok && fill_up 101 20000000 && grep -x 102 there && all_there
'

# Others take what is free, also what the logs and removals leave for a moment.
no_byte_free () {
    { cat /dev/zero; sync -f c; cat /dev/zero; } >>c/foreign 2>/dev/null
    test "$(free_kib)" -lt 256
}
refused () {
    echo x >x && test_expect_code 1 dfs-client put --timeout 5 x /refused 2>err && cat err && grep "no space left" err
}
# Succeeds if the worker holds the chunks of the files in `there` and has freed all others, which belong to
# removed files and refused uploads. The volumes' own records take less than 4 MiB.
only_files_use_space () {
    bytes=0 chunks=0
    for i in $(cat there); do
        size=$(wc -c <f$i) && bytes=$((bytes + size)) && chunks=$((chunks + (size + 1048575) / 1048576)) || return 1
    done
    dfs-client status --json >s.json && test "$(json workers.0.chunks s.json)" -eq $chunks &&
    test "$(json workers.0.bytes_used s.json)" -lt $((bytes + 4194304))
}

test_expect_success MOUNTS 'others take the very last byte: reads and removals go on, and what is removed gives its room back' '
    wait_until 60 only_files_use_space &&
    wait_until 60 no_byte_free && all_there && last=$(tail -n 1 there) && dfs-client rm /f$last && sed -i \$d there &&
    test_expect_code 3 dfs-client stat /f$last && dfs-client ls / && all_there &&
    wait_until 60 only_files_use_space && wait_until 60 eval "test \$(free_kib) -gt 10000" && wait_until 60 no_byte_free
'

# Small files lie in the namespace: it takes them for as long as it has room of its own.
# put_tree N: 500 files; says so in `trees` when they are stored.
put_tree () {
    mkdir -p many/$1 && random_file many/$1.all 2000000 $1 && split -b 4000 many/$1.all many/$1/ &&
    dfs-client put --timeout 20 -r many/$1 /many$1 2>err$1 && echo $1 >>trees
}
many () {
    for n in $(seq 40); do
        no_byte_free
        { put_tree ${n}a & } && { put_tree ${n}b & } && { put_tree ${n}c & } && wait
        ! grep -h "no space left" err${n}? || return 0
    done
    return 1
}
many_are_there () {
    for n in $(cat trees); do
        rm -rf back && dfs-client get -r /many$n back && diff -r many/$n back || return 1
    done
}

test_expect_success MOUNTS 'small files are taken until the broker has no room for more, and says so, when it is slow, too' '
    : >trees && echo sync EAGAIN >says && many && rm says && wait_until 60 refused && many_are_there && all_there &&
    wait_until 30 eval "dfs-client status >text; grep \"broker b1: the \(journal\|metadata\) disk is full\" text"
'

test_expect_success MOUNTS 'killed and started without a byte free: it serves all it had' '
    wait_until 60 no_byte_free && dfs-cluster kill "$PWD/c" b1 KILL && dfs-cluster kill "$PWD/c" w1 KILL &&
    wait_until 60 no_byte_free && start && wait_until 60 worker_is w1 up && all_there && many_are_there
'

test_expect_success MOUNTS 'with room again it goes on by itself; nothing is damaged' '
    rm c/foreign && wait_until 60 dfs-client put --timeout 5 x /x && all_there && many_are_there && all_verified &&
    cluster_down c && dfs-broker --config "$DFS_CONFIG" --node b1 --fsck
'

mounts_down
test_done
