#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Cached listings save requests, and are neither wrong nor shown to the wrong user"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/office.sh"
. "$srcdir/t/lib/requests.sh"
fuse_prereq
skip_all_without FUSE
umask 022
steps=300
test -z "$DFS_LONG" || steps=5000

# fill DIRECTORY N
fill () {
    mkdir -p "$1" && (cd "$1" && seq "$2" | xargs touch)
}
# search MOUNT SEED STEPS SECONDS
search () {
    python3 -B "$srcdir/t/mount/listings.py" "$1" uncached "$2" "$3" "$4" >steps.log
}
# count COMMAND…: sets $lists and $stats to the numbers of these requests, and $seconds to the duration.
count () {
    logged_requests >requests.before && seconds=$(date +%s) && "$@" >out || return
    seconds=$(($(date +%s) - seconds + 1))
    logged_requests | comm -13 requests.before - >requests
    lists=$(grep -c " list$" requests)
    stats=$(grep -c " stat$" requests)
    echo "$lists listings and $stats lookups in $seconds s"
}
fetches_no_listing () {
    count "$@" && test "$lists" = 0
}
# A mount caches no listing before its change feed runs.
mount_with_feed () { # [OPTIONS]
    office_mount mnt "$@" && wait_until 60 fetches_no_listing ls mnt/y
}
received () {
    sed -n "s/^dfs_mount_changes_received_total //p" mnt/.dfs-stats
}
has_received () {
    test "$(received)" -ge "$1"
}
save_and_list () {
    for i in $(seq 10); do
        echo "$i" >mnt/large/tmp && mv mnt/large/tmp "mnt/large/new$i" && ls mnt/large >names &&
            grep -x "new$i" names && ! grep -x tmp names || return 1
    done
}
has_names () {
    test "$(find "$2" -mindepth 1 -maxdepth 1 | wc -l)" = "$1"
}
case_failed () {
    tail -n 30 steps.log
}

test_expect_success 'a shared mount has large and small directories' '
    logging_cluster_up --workers 1 --replicas 1 && office_up && dfs-client share --enforce-modes /office &&
    fill tree/x 300 && fill tree/y 300 && fill tree/large 1500 && fill tree/small 40 && fill tree/secret 100 &&
    dfs-client sync tree/ :/office && mount_with_feed cache=1h && office_mount uncached cache=0s
'

# The limits allow for timers: a listing lasts a minute, and the verdict on a caller lasts a second.
test_expect_success 'ten saves, each followed by a listing, fetch one listing' '
    count save_and_list && test $lists -ge 1 && test $lists -le $((1 + seconds / 30))
'

test_expect_success 'a listing shows the change of another client at once' '
    for i in 1 2 3; do
        mkdir uncached/large/foreign && has_names 1511 mnt/large &&
        rmdir uncached/large/foreign && has_names 1510 mnt/large || return 1
    done
'

test_expect_success 'a listing is right after more changes than the mount remembers' '
    rm mnt/large/new1 && seq -f mnt/large/%g 70 | xargs rm && has_names 1439 mnt/large &&
    rm mnt/large/new2 && perl -e "rmdir q(mnt/secret) for 1 .. 1100" && has_names 1438 mnt/large
'

test_expect_success 'files that have changed since a cached listing are not looked up one by one' '
    ls mnt/x >out && before=$(received) && chmod 640 uncached/x/* && wait_until 60 has_received $((before + 300)) &&
    wait_until 60 eval "ls -l mnt/x/99 | grep ^-rw-r-----" &&
    count ls -l mnt/x && test "$(grep -c ^-rw-r----- out)" = 300 && test $stats -le $((30 + 4 * seconds))
'

test_expect_success 'a few lookups list a small directory, but a missing name asks the broker' '
    count stat $(seq -f mnt/small/%g 40) && test $lists = 1 && test $stats -le $((8 + 4 * seconds)) &&
    count test ! -e mnt/small/new && test $stats -ge 1 && touch uncached/small/new && test -e mnt/small/new
'

test_expect_success 'lookups do not list a large directory' '
    umount mnt && mount_with_feed && fetches_no_listing stat $(seq -f mnt/large/%g 101 160)
'

test_expect_success 'a link to a file that another client has removed fails with ENOENT' '
    : >mnt/gone && stat mnt/gone && rm uncached/gone && test_must_fail link mnt/gone mnt/link 2>err &&
    grep "No such file" err
'

test_expect_success 'random changes leave no wrong listing' '
    search mnt $DFS_SEED $steps 30
'

# The fault also leaves old attributes in the name cache, so a name can revert after it was listed correctly.
test_expect_success 'the search finds a planted fault in the change feed' '
    (export LD_PRELOAD=$builddir/t/mount/badfeed.so && office_mount faulty) &&
    test_must_fail search faulty 1 5000 2 2>err && cat err &&
    grep -E "^AssertionError: (stale|wrong) listing" err && umount faulty
'

test_expect_success setpriv 'a cached listing does not reach a user without permission' '
    dfs-client share /office/secret --private && dfs-client share /office/secret it --write &&
    dfs-client share /office/secret anna && umount mnt && office_mount mnt &&
    wait_until 60 fetches_no_listing as_anna ls mnt/secret && test "$(wc -l <out)" = 100 &&
    denied as_carl ls mnt/secret
'

test_expect_success 'a cached listing ends when a mode above it excludes the key of the mount' '
    mkdir mnt/above own && mv mnt/y mnt/above && dfs-mount -u carl -o cache=1h /office "$PWD/own" &&
    exec 8<own/above/y && wait_until 60 fetches_no_listing ls /dev/fd/8/ &&
    chmod 700 mnt/above && denied ls /dev/fd/8/ && exec 8<&- && umount own
'

test_expect_success 'the cluster stops cleanly' 'umount mnt uncached && cluster_down c'

test_done
