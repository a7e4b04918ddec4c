#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Erased content leaves every file of a cluster, and small writes do not inflate these files"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/forms.sh"
. "$srcdir/t/lib/carried.sh"
fuse_prereq

interfaces="put append s3 multipart web"
test_have_prereq FUSE && interfaces="$interfaces mount overwrite"
# These are inline in a shared page, inline in a page of its own, and carried.
sizes="200 4000 18000"

# The marker fills the content, so that the search finds fragments too.
marked () {
    yes "secret-of-$1" | head -c "$2" >content
}
# store_through INTERFACE PATH
store_through () {
    case $1 in
    put) dfs-client put content "$2" ;;
    append) dfs-client put empty "$2" && dfs-client append content "$2" ;;
    s3) s3_curl -T content "$s3$2" ;;
    multipart) s3_begin "$2" && s3_part 1 -T content && s3_complete ;;
    web) api PUT "file?path=$2" -f -T content ;;
    mount) cp content "m$2" ;;
    overwrite) dfs-client put large "$2" && dd if=content of="m$2" bs=64k seek=1 conv=notrunc,fsync status=none ;;
    esac
}
# The database puts this file into a buffer that has just held a secret, and fills half of it.
store_neighbor () {
    yes "public-$1" | head -c 2100 >"public/$1" && dfs-client put "public/$1" "/public/$1"
}
public_is_intact () {
    rm -rf got && dfs-client get -q -r /public got && diff -r public got
}
setting () {
    sed -i "/^    $1 = /d; s/^policy\$/&\n    $1 = $2/" "$DFS_CONFIG"
}
# A chunk stays in its volume until it is reclaimed.
only_volumes_have () {
    files_lack "$1" c/data/b? && ! find c/data/w? -name volumes -prune -o -type f -exec grep -lF "$1" {} + | grep .
}
all_backups_have () {
    for worker in 1 2 3; do files_contain "$1" c/data/w$worker/names || return 1; done
}
is_watched () {
    s3_curl -T empty "$s3/open/probe" && grep -q probe events
}
# allocated_at_most MIB PATH…: holes do not count.
allocated_at_most () {
    most=$1 && shift && du -sm "$@" >used && cat used && awk -v most="$most" '$1 > most { exit 1 }' used
}
at_most () {
    allocated_at_most "$@" --apparent-size
}
# Each limit applies to one node, and follows from the design:
# - A journal has a margin of 64 MiB, the segment that is being written, and a prepared one, of 16 MiB each.
# - A database never shrinks. At its peak, it has the records of the $1 replaced chunks, which take less
#   than 1 KiB each until reclaim, and the pages that two commits of at most 64 MiB have replaced.
#   The namespace also has the carry-budget of 16 MiB.
# - A backup is renewed at twice the size of its state plus 64 MiB. Its state is smaller than a database.
# - Volumes are compacted when half of them is unused, and the live data has 8 MiB, plus 2 MiB of earlier tests.
# - The reserve of a disk has 64 MiB.
within_limits () {
    database=$(($1 / 1024 + 128)) && state=$(du -m --apparent-size c/data/b?/namespace/data.mdb | sort -n | sed -n '$s/\t.*//p') &&
    at_most 97 c/data/b?/journal && at_most $((database + 16)) c/data/b?/namespace &&
    at_most $database c/data/b?/locations c/data/w?/index && at_most $((2 * state + 65)) c/data/w?/names* &&
    allocated_at_most 20 c/data/w?/volumes && at_most 64 c/data/w?/spare &&
    at_most 1 $(printf ' --exclude=%s' journal locations index 'names*' volumes spare) c/data
}

test_expect_success 'marked content reaches the journals, the databases and the backups through every interface' '
    cluster_make c --brokers 3 --workers 4 --replicas 2 --gateways 1 && slow_heartbeats &&
    setting compress off && setting carry-budget 16M && setting erase-delay 1s && dfs-cluster start c &&
    s3_key all && web=http://127.0.0.1:$(gateway_port c g1 web) && login && dfs-client mkdir /data /public &&
    mkdir m public && { ! test_have_prereq FUSE || mount_at m; } && : >empty && random_file large 300000 1 &&
    for interface in $interfaces; do
        for size in $sizes; do
            marked $interface-$size $size && store_through $interface /data/$interface-$size &&
            dfs-client ls -R / >listed && store_neighbor $interface-$size &&
            files_contain secret-of-$interface-$size c/data || return 1
        done
    done &&
    { ! test_have_prereq FUSE || umount m; } && offloaded && wait_until 60 all_backups_have secret-of-web-200 &&
    for broker in b1 b2 b3; do
        wait_until 30 files_contain secret-of-put-18000 c/data/$broker/journal &&
        wait_until 30 files_contain secret-of-put-4000 c/data/$broker/namespace || return 1
    done
'

test_expect_success 'a worker that has stood in for another one keeps its backup' '
    dfs-cluster stop c w1 && wait_until 60 files_contain secret-of- c/data/w4/names && dfs-cluster start c w1
'

test_expect_success 'after an erasure, an idle cluster clears everything but the volumes' '
    dfs-client rm -r --purge /data && wait_until 60 only_volumes_have secret-of- && public_is_intact
'

test_expect_success 'the brokers restart from their shortened logs, and the new backups are complete' '
    wait_until 60 all_backups_have public-web-200 && for broker in b1 b2 b3; do kill -KILL $(cluster_pid c $broker); done &&
    dfs-cluster restart c && public_is_intact && wait_until 60 health_is ok && files_lack journal_damaged c/logs &&
    cp c/data/w1/names names && dfs-client admin backup check names
'

test_expect_success 'a broker that has missed an erasure catches up from the log, and then clears its files' '
    marked absent 3000 && dfs-client put content /absent && wait_until 30 files_contain secret-of-absent c/data/b3/namespace &&
    dfs-cluster stop c b3 && dfs-client rm --purge /absent && wait_until 60 files_lack secret-of- c/data/b[12]/namespace &&
    dfs-cluster start c b3 && wait_until 60 only_volumes_have secret-of- && files_lack " installed " c/logs/b3.log
'

# The worker holds back the log until it returns. The second erasure can meet the wipe of the first.
test_expect_success 'erasures outlast a leader and an absent worker, and spare a watch and an upload in progress' '
    s3_key again && dfs-client mkdir /open && cp public/put-200 part && s3_begin /open/late && s3_part 1 -T part &&
    marked first 3000 && dfs-client put content /first && marked second 3000 && dfs-client put content /second &&
    wait_until 60 files_contain secret-of-second c/data/w1/names && dfs-cluster stop c w1 &&
    old=$(who_leads) && dfs-client rm --purge /first && kill -KILL $(cluster_pid c $old) && dfs-cluster restart c $old &&
    wait_until 60 files_lack secret-of-first c/data/b?/namespace &&
    { s3_curl -N "$s3/open?events=s3%3AObjectCreated%3A%2A" >events & } && watcher=$! && wait_until 60 is_watched &&
    dfs-client rm --purge /second && wait_until 60 files_lack secret-of- c/data/b?/namespace &&
    s3_complete && has_content /open/late part && wait_until 60 grep -q late events && end_job $watcher &&
    dfs-cluster start c w1 && wait_until 60 only_volumes_have secret-of- && wait_until 60 all_backups_have public-web-200
'

test_expect_success FUSE,python3 'after many small overwrites, the size of all files stays within its limit' '
    if test_have_prereq LONG; then set 100000 16384; else set 2400 65536; fi &&
    dfs-client mkdir /hot && dfs-client admin policy create hot --replicas 2 --history 1s && dfs-client admin policy assign hot /hot &&
    mount_at m && python3 -B "$srcdir/t/lib/overwrite.py" m/hot $1 $2 && umount m && offloaded &&
    setting upload-timeout 1s && setting reclaim-grace 1s && dfs-cluster restart c &&
    wait_until 120 within_limits $1
'

# The margin of the journal is gone. An active volume is replaced at 1 MiB of unused space, and little data is live.
test_expect_success FUSE,python3 'once the chunks are reclaimed too, no byte of the erased content is left' '
    dfs-client rm -r --purge /hot && wait_until 120 files_lack secret-of- c &&
    wait_until 120 at_most 33 c/data/b?/journal && wait_until 120 allocated_at_most 4 c/data/w?/volumes &&
    public_is_intact && cluster_down c
'

# The dump blocks on its pipe, and its transaction holds the wipe back.
test_expect_success 'a wipe spares the pages of a reader, and continues after a crash' '
    rm -r c && cluster_make c --workers 1 && patient && setting compress off && setting erase-delay 1s &&
    setting upload-timeout 1s && setting reclaim-grace 1s && dfs-cluster start c &&
    mkdir many && (cd many && seq 2000 | xargs touch) && dfs-client put -q -r many public / &&
    marked single 3000 && dfs-client put content /single && wait_until 30 files_contain secret-of- c/data/b1/namespace &&
    dfs-cluster restart c b1 && mkfifo pipe && { dfs-broker -q --node b1 --dump >pipe & } && dumper=$! &&
    {
        read -r line && dfs-client rm --purge /single && wait_until 60 files_lack secret-of- c/data/b1/journal &&
        files_contain secret-of- c/data/b1/namespace && kill -KILL $(cluster_pid c b1) && cat >dumped
    } <pipe && wait $dumper &&
    dfs-cluster restart c b1 && wait_until 60 files_lack secret-of- c/data && public_is_intact && cluster_down c
'

test_done
