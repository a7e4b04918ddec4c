#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A damaged metadata log heals, and no acknowledged change is lost"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"

# flip DIRECTORY TEXT: flips one bit of the log entry that contains TEXT.
flip () {
    perl -e '$text = shift; undef $/;
        for (@ARGV) {
            open F, "+<", $_ or die; $at = index <F>, $text; next if $at < 0;
            seek F, $at, 0; print F chr (ord ($text) ^ 1); close F or die; exit 0
        }
        exit 1' "$2" "$1"/journal/*.wal
}
has_applied () { # BROKER TEXT
    grep -q "$2" "c/data/$1/namespace/data.mdb"
}
repairs () { # LOG
    grep -c journal_repaired "$1" || :
}
has_repaired () { # LOG EARLIER_COUNT
    test "$(repairs "$1")" -gt "$2"
}

test_expect_success 'three brokers start with a different damaged entry each' '
    cluster_up c --brokers 3 --workers 2 && for name in old-b1 old-b2 old-b3 newest; do dfs-client mkdir /$name || return 1; done &&
    for b in b1 b2 b3; do wait_until 60 has_applied $b newest || return 1; done &&
    dfs-cluster stop c b1 b2 b3 && dfs-broker --node b1 --fsck &&
    for b in b1 b2 b3; do flip c/data/$b old-$b || return 1; done &&
    test_expect_code 7 dfs-broker --node b1 --fsck >out && grep "01.wal is damaged" out &&
    dfs-broker --node b1 --check >out && grep "01.wal is damaged" out && dfs-broker --node b1 --inspect &&
    dfs-cluster start c b1 b2 b3 && dfs-client stat /old-b1 && dfs-client stat /newest && wait_until 60 health_is ok
'

test_expect_success 'a broker that has lost an acknowledged entry waits for the broker that has it' '
    dfs-cluster stop c b2 && cp -a c/data/b2/namespace early && dfs-cluster start c b2 &&
    dfs-cluster stop c b3 && dfs-client mkdir /acknowledged &&
    dfs-cluster kill c b2 KILL && dfs-cluster kill c b1 KILL &&
    rm -r c/data/b2/namespace && mv early c/data/b2/namespace && flip c/data/b2 acknowledged &&
    { dfs-cluster start c b2 b3 >start.out 2>&1 & start=$!; } &&
    wait_until 60 status_says "broker b2: .*waits for" && grep journal_incomplete c/logs/b2.log &&
    test_must_fail dfs-client mkdir --timeout 2 /too-early &&
    dfs-cluster start c b1 && { wait $start || :; } && dfs-client stat /acknowledged &&
    wait_until 60 health_is ok && wait_until 60 grep journal_complete c/logs/b2.log
'

# A third repair on one disk would raise BROKER_DISK_UNRELIABLE.
test_expect_success 'each repair counts as an incident' '
    grep "disk_incident .*count=2" c/logs/b2.log && rm c/data/b1/last-damage c/data/b2/last-damage c/data/b3/last-damage
'

test_expect_success 'running brokers find and repair damage' '
    dfs-client mkdir /running && wait_until 60 has_applied b1 running &&
    before=$(repairs c/logs/b1.log) && flip c/data/b1 running && rm c/data/b2/journal/vote c/data/b3/witness &&
    wait_until 60 has_repaired c/logs/b1.log $before && wait_until 60 ls c/data/b2/journal/vote c/data/b3/witness &&
    wait_until 60 health_is ok
'

test_expect_success 'a broker rebuilds a deleted journal, and can lead again' '
    dfs-cluster kill c b3 KILL && rm -r c/data/b3/journal && dfs-cluster start c b3 &&
    wait_until 60 leads_when_asked b3 && dfs-client stat /running && wait_until 60 health_is ok && cluster_down c &&
    for b in b1 b2 b3; do dfs-broker --node $b --fsck || return 1; done
'

test_expect_success 'a single broker discards a damaged entry that it has applied' '
    cluster_up one --workers 2 && dfs-client mkdir /applied && flip one/data/b1 applied &&
    wait_until 60 has_repaired one/logs/b1.log 0 && wait_until 60 health_is ok && dfs-client stat /applied
'

test_expect_success 'it refuses to start without an acknowledged entry, and names its backup' '
    dfs-cluster stop one b1 && cp -a one/data/b1/namespace early && dfs-cluster start one b1 &&
    dfs-client mkdir /acknowledged && dfs-cluster kill one b1 KILL &&
    rm -r one/data/b1/namespace && mv early one/data/b1/namespace && flip one/data/b1 acknowledged &&
    test_expect_code 7 dfs-broker --node b1 --check &&
    test_expect_code 7 dfs-broker --node b1 2>err && grep "may be lost.*backup" err
'

test_expect_success 'the printed command recovers it' '
    dfs-cluster recover --apply one && dfs-client stat /applied && dfs-client mkdir /afterwards
'

test_expect_success OLD 'release 4 runs on a rebuilt log, and its changes do not look like damage' '
    cluster_down one && export DFS_CONFIG=$PWD/back/cluster.cfg && release 4 cluster_up back --brokers 3 --workers 2 &&
    dfs-cluster stop back b1 && dfs-cluster start back b1 && dfs-client mkdir /upgraded &&
    wait_until 60 grep -q upgraded back/data/b1/namespace/data.mdb && dfs-cluster stop back b1 &&
    flip back/data/b1 upgraded && dfs-cluster start back b1 && dfs-cluster stop back b1 &&
    release 4 dfs-cluster start back b1 && wait_until 60 leads_when_asked b1 && dfs-client mkdir /downgraded &&
    dfs-cluster kill back b1 KILL && dfs-cluster start back b1 && wait_until 60 leads_when_asked b1 &&
    dfs-client stat /downgraded && test "$(repairs back/logs/b1.log)" = 1
'

test_expect_success OLD 'it supplies the namespace that a rebuilt log needs' '
    dfs-cluster stop back b1 && rm -r back/data/b1/namespace && dfs-cluster start back b1 &&
    wait_until 60 leads_when_asked b1 && grep state_fetching back/logs/b1.log &&
    dfs-client stat /upgraded && test "$(repairs back/logs/b1.log)" = 1
'

test_done
