#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A metadata backup and a new broker each need one copy of the namespace, however slow it is"
. "${srcdir:-.}/t/lib/cluster.sh"

# While the file "hold" exists, the copies of a broker do not finish.
hold_copies () {
    echo "sync hang" >hold
}
with_slow_copies () {
    BADDISK=.copy BADDISK_SAYS=$PWD/hold LD_PRELOAD=$builddir/t/lib/baddisk.so "$@"
}
case_failed () {
    rm -f hold
}
# events EVENT NODE…
events () {
    event=$1 && shift && for node in "$@"; do cat "c/logs/$node.log"; done | grep -c " $event " || true
}
has_events () {
    test "$(events "$2" "$3")" -ge "$1"
}
is_copying () {
    ls c/data/*/"$1" >copying 2>/dev/null
}
# Without retention, the log would reach back at most 32,768 entries.
many_changes () {
    mkdir small && random_file all 600000 1 && split -a 3 -b 300 all small/ &&
        for i in $(seq 17); do dfs-client put -q -r small "/small$i" || return 1; done
}
has_archive () {
    test -e "c/data/$1/journal/archive"
}
journal_is_trimmed () {
    for broker in "$@"; do test ! -e "c/data/$broker/journal/0000000000000001.wal" || return 1; done
}

test_expect_success 'a follower makes the copy for a worker, and changes arrive meanwhile' '
    cluster_make c --brokers 3 --workers 1 --replicas 1 && patient && with_slow_copies dfs-cluster start "$PWD/c" &&
    wait_until 60 has_events 1 names_kept w1 && dfs-cluster stop c && rm c/data/w1/names &&
    hold_copies && with_slow_copies dfs-cluster start "$PWD/c" b1 b2 b3 && first=$(who_leads) && wait_until 60 dfs-client mkdir -p /ready &&
    copies=$(events backup_begins b1 b2 b3) && kept=$(events names_kept w1) && dfs-cluster start "$PWD/c" w1 &&
    wait_until 60 is_copying backup.copy && cat copying && ! grep "/$first/" copying &&
    many_changes && wait_until 60 has_archive "$first"
'

test_expect_success 'the backup completes from that copy, although the leader changes' '
    source=$(cut -d / -f 3 copying) && other=$(printf "b%s\n" 1 2 3 | grep -v -e "$first" -e "$source") &&
    dfs-client admin brokers transfer "$other" && rm hold && wait_until 60 has_events $((kept + 1)) names_kept w1 &&
    wait_until 120 journal_is_trimmed b1 b2 b3 && test "$(events backup_begins b1 b2 b3)" -eq $((copies + 1)) &&
    test "$(events names_kept w1)" -eq $((kept + 1)) && dfs-client admin backup check c/data/w1/names
'

test_expect_success 'a client waits for a slow copy beyond its timeout' '
    hold_copies && { dfs-client admin backup --timeout 5 names & } && backup=$! &&
    ! wait_at_most 7 test -s names && rm hold && wait $backup && dfs-client admin backup check names
'

test_expect_success 'a new broker waits for a slow copy' '
    dfs-cluster stop c "$source" && rm -r "c/data/$source" && hold_copies &&
    { dfs-cluster replace --go c "$source" & } && replace=$! && wait_until 60 is_copying state.copy &&
    dfs-client mkdir /meanwhile && rm hold && wait $replace &&
    test "$(events state_copied b1 b2 b3)" -eq 1 && test "$(events installed "$source")" -eq 1 &&
    dfs-cluster stop c && dfs-broker --config c/cluster.cfg --node "$source" --fsck
'

test_done
