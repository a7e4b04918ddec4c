#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Chunks move from a full SSD to an HDD without repair, loss or lasting duplicates, also if the worker is killed"
. "${srcdir:-.}/t/lib/cluster.sh"

# Only w1 has an HDD, so the HDD counters are its own. Every chunk has this size.
chunk=262144

# ssd_size SIZE: sets the capacity of the SSD of w1 for its next start.
ssd_size () {
    sed -i "s/capacity = .*, 1GiB/capacity = $1, 1GiB/" c/cluster.cfg
}
storage () {
    "$builddir/t/lib/storage" >storage.json && test "$(json uncounted storage.json)" = 0
}
# stored N: the workers have exactly N copies, and the broker knows each of them.
stored () {
    storage && test $(($(json ssd.copies storage.json) + $(json hdd.copies storage.json))) = "$1" &&
        test $(($(json ssd.stored_bytes storage.json) + $(json hdd.stored_bytes storage.json))) = $(($1 * chunk)) &&
        dfs-client status --json >status.json && test "$(json health status.json)" = ok &&
        test $(($(json workers.w1.bytes_live status.json) + $(json workers.w2.bytes_live status.json))) = $(($1 * chunk))
}
# moved_down N: the HDD has at least N chunks.
moved_down () {
    storage && test "$(json hdd.copies storage.json)" -ge "$1"
}
# logged EVENT: prints how often w1 has logged EVENT.
logged () {
    grep -c " $1 " c/logs/w1.log || :
}
logged_more () {
    test "$(logged "$1")" -gt "$2"
}
# start_w1: starts w1 without waiting for the broker.
start_w1 () {
    dfs-worker --node w1 >>c/logs/w1.log 2>&1 &
    w1=$!
}
kill_w1 () {
    kill -KILL "$w1" && { wait "$w1" || :; }
}
# start_moves SIZE: restarts w1 with a smaller SSD while the broker is frozen. The worker copies one batch, for
# which no acknowledgment can arrive.
start_moves () {
    dfs-cluster stop "$PWD/c" w1 && ssd_size "$1" && copied=$(logged move_copied) &&
        released=$(logged move_released) && kill -STOP "$(cluster_pid c b1)" && start_w1 &&
        wait_until 30 logged_more move_copied "$copied"
}
thaw_broker () {
    kill -CONT "$(cluster_pid c b1)"
}
case_failed () {
    thaw_broker
}

test_expect_success 'an invalid class is refused with its reason' '
    cluster_make c --workers 2 --replicas 2 --chunk-size 256KiB --inline-max 0 && patient &&
    sed -i -e "s|data = data/w1\$|&, data/w1b\n        capacity = 128MiB, 1GiB\n        class = SSD, hdd|" \
        -e "s|data = data/w2\$|&\n        class = ssd|" \
        -e "s/history = .*/history = 1s\n    upload-timeout = 3s\n    reclaim-grace = 3s/" c/cluster.cfg &&
    sed "s/SSD, hdd/ssd, tape/" c/cluster.cfg >c/bad.cfg &&
    test_must_fail env DFS_CONFIG="$PWD/c/bad.cfg" dfs-worker --node w1 2>err &&
    grep "w1: class: .tape. is not ssd, hdd or auto" err
'

test_expect_success 'new replicas go to the SSD' '
    dfs-worker --node w1 --format "$PWD/c/data/w1b" && dfs-cluster start "$PWD/c" &&
    random_file f $((160 * chunk)) 1 && dfs-client put f /f && wait_until 30 stored 320 &&
    test "$(json hdd.copies storage.json)" = 0 && test "$(json ssd.true_bytes storage.json)" = $((320 * chunk))
'

test_expect_success 'an SSD that fills up moves chunks down while they are read' '
    random_file g $((256 * chunk)) 2 && dfs-client put g /g &&
    dfs-client get /f - | cmp - f && wait_until 60 moved_down 25 && wait_until 60 stored 832 &&
    test "$(json moved_down storage.json)" = "$(json hdd.stored_bytes storage.json)" &&
    dfs-client get /g - | cmp - g && all_verified && test "$(json replicas v.json)" = 832
'

# A repair could only send chunks to w1, which counts the bytes that it has received since its start.
test_expect_success 'the broker neither repairs nor trims a chunk that moves' '
    dfs-cluster stop "$PWD/c" w1 && ssd_size 112MiB && dfs-cluster start "$PWD/c" w1 &&
    wait_until 60 moved_down 91 && wait_until 60 stored 832 && all_verified && stored 832 &&
    test "$(json workers.w1.bytes_in status.json)" = 0 && test "$(json reclaim.copies_trimmed status.json)" = 0
'

test_expect_success 'without the leader the old copies stay, and a kill then leaves no duplicate' '
    start_moves 100MiB && test "$(logged move_released)" = "$released" && kill_w1 && thaw_broker &&
    ssd_size 128MiB && dfs-cluster start "$PWD/c" w1 && wait_until 30 logged_more move_released "$released" &&
    wait_until 60 moved_down 120 && wait_until 60 stored 832 &&
    all_verified && test "$(json replicas v.json)" = 832
'

test_expect_success 'kills in the middle of moves lose nothing' '
    dfs-cluster stop "$PWD/c" w1 &&
    for step in "80MiB move_released" ${DFS_LONG:+"56MiB move_copied"} "40MiB move_copied"; do
        set -- $step && ssd_size $1 && before=$(logged $2) && start_w1 &&
        wait_until 30 logged_more $2 "$before" && kill_w1 || return 1
    done &&
    dfs-cluster start "$PWD/c" w1 && wait_until 60 moved_down 293 && wait_until 60 stored 832 && all_verified &&
    dfs-cluster stop "$PWD/c" w2 && dfs-client get /f - | cmp - f && dfs-client get /g - | cmp - g &&
    dfs-cluster start "$PWD/c" w2
'

test_expect_success 'a rebuild of the indexes keeps the counters' '
    wait_until 60 stored 832 && json hdd.stored_bytes storage.json >expected && dfs-cluster stop "$PWD/c" w1 &&
    ssd_size 128MiB && dfs-worker --node w1 --rebuild-index && dfs-cluster start "$PWD/c" w1 &&
    wait_until 60 stored 832 && json hdd.stored_bytes storage.json >actual && test_cmp expected actual
'

test_expect_success 'deleted chunks leave both disks' '
    dfs-client rm /f /g && wait_until 120 stored 0
'

test_expect_success 'it stops cleanly' 'cluster_down c'

test_done
