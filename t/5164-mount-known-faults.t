#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The searches of the mount find the known faults of release 5, and none of them in this build"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/mount/searches.sh"
skip_all_without LONG,OLD
unset MODEL_CASE

# on_mounts PROGRAM ARGUMENT…: runs a search on two mounts of a new cluster.
on_mounts () {
    { test ! -d c || dfs-cluster stop c; } && rm -rf c && cluster_up c --brokers 3 --workers 2 --replicas 2 &&
        mount_key && mkdir -p a b && mount_at a && mount_at b && search "$@"
    on_mounts_status=$?
    mounts_down
    return $on_mounts_status
}
# Several of these faults appear as a wait without an end.
in_release_5 () {
    MODEL_PATIENCE=30 release 5 "$@"
}
# known_fault DESCRIPTION VIOLATION COMMAND…: each command has a recorded seed.
known_fault () {
    fault=$1 violation=$2
    shift 2
    scenario=$*
    test_expect_success "release 5: $fault" '! in_release_5 $scenario >out 2>&1 && tail -n 30 out && grep "Violation: .*$violation" out'
    test_expect_success "this build passes the same scenario" '$scenario'
}

known_fault 'a killed SQLite program corrupts the database' 'the database is damaged' \
    on_mounts sqlite_kills db 1 10 journal=delete moment=update updates=3 peek=1 rival=none
known_fault 'a new holder sees the old state of other files' 'a new holder sees other files stale' \
    episodes 1 3 episode=calm unsynced=0
known_fault 'a new holder misses an unsynced write to another file' 'a new holder misses a write' \
    episodes 1 3 episode=calm action=unlock unsynced=1 order=0 same=0
known_fault 'a large direct append is scrambled' 'a large write is scrambled' \
    on_mounts programs large 1 10 step=large flags=direct append=1 call=write size=8388608
known_fault 'a write with libaio and O_DSYNC is not stored' 'a synchronous write has completed, but is not stored' \
    on_mounts programs aio 1 3 step=large flags=direct+dsync append=0 call=libaio
known_fault 'a holder that has paused for 35 s replaces the data of the next one' 'a former holder has committed' \
    episodes 1 3 episode=client seconds=35 clocks=stopped locks=1 action=stay dirty=0 takeover=hold order=0 unsynced=0
known_fault 'a lock stays after its holder has exited during an outage' 'a lock stays without a holder' \
    episodes 1 3 episode=cluster seconds=660 late=0 wait=2m locks=1 action=kill order=0 unsynced=0
known_fault 'a rewrite that stays open is never committed' 'a rewrite that stays open is not committed' \
    episodes 1 1 episode=rewrite event=time refused=0
known_fault 'a rewrite that stays open prevents an upgrade' 'not upgraded' \
    episodes 1 1 episode=rewrite event=upgrade refused=0
known_fault 'a full write buffer commits a refused save' 'a refused save has destroyed the old document' \
    episodes 1 1 episode=rewrite event=pressure buffer=0
known_fault 'eleven minutes of sleep end a mount with close=replicated' 'the mount . does not work again' \
    episodes 1 10 episode=client seconds=660 close=replicated locks=0
known_fault 'a write with wait=forever fails if a worker starts late' 'a write has not waited' \
    episodes 1 3 episode=cluster seconds=35 power_cut=1 late=15 wait=forever locks=0
known_fault 'appends from two mounts tear lines' 'a record is torn' \
    on_mounts programs torn 1 100 step=overlap append=1 flags=none

test_done
