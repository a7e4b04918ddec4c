#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Reads on followers stay correct during reclaim and a rolling upgrade, and without the master key"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/releases.sh"

case_failed () {
    touch stop
    tail -n 20 load load.err
}
# t/session/register checks that its readers see a linearizable history, and that no read fails.
start_readers () { # PATH [PAUSE-IN-MS]
    rm -f stop && : >load && { "$builddir/t/session/register" "$DFS_CONFIG" "$1" 8 anna "${2-0}" >load 2>load.err & load_pid=$!; }
}
stop_readers () {
    touch stop && wait_job $load_pid load load.err
}
more_lines () { # PATTERN COUNT
    test "$(grep -c "$1" load)" -gt "$2" || test -s load.err
}
# logs PATTERN COUNT: the load prints that many more such lines, and finds no violation.
logs () {
    wait_until 300 more_lines "$1" $(($(grep -c "$1" load) + $2 - 1)) && test_must_be_empty load.err
}
# ask BROKER PATH COMMAND: see t/session/ask_follower.c.
ask () {
    "$builddir/t/session/ask_follower" "$DFS_CONFIG" anna "$@" >replies
}
counter () {
    dfs-client status --json >status.json && json "$1" status.json
}
exceeds () {
    test "$(counter "$1")" -gt "$2"
}

# --- the counters, and reclaim ---

test_expect_success 'a cluster reclaims replaced data after seconds' '
    cluster_make c --brokers 3 --workers 1 --replicas 1 --inline-max 0 --master-key >recovery && patient &&
    sed -i -e "s/history = 24h/history = 10s/" -e "s/^    chunk-size = .*/&\n    upload-timeout = 10s\n    reclaim-grace = 10s/" c/cluster.cfg &&
    dfs-cluster start "$PWD/c" && dfs-client admin user add anna --here && dfs-client share / anna &&
    echo content >file && dfs-client put file /file
'

test_expect_success 'the status counts a read that only a follower has seen' '
    served () { ask "$(who_follows | head -n 1)" /file true && grep "^fetch worker [1-9]" replies; } &&
    counted () { before=$(counter reads.pieces) && served && wait_at_most 15 exceeds reads.pieces "$before"; } &&
    wait_until 300 counted
'

test_expect_success 'readers on followers notice nothing while the old versions are reclaimed' '
    start_readers /register 100 && logs follower_reads 1 && wait_until 300 exceeds reclaim.chunks_dropped 20 &&
    logs follower_reads 1 && logs "^wrote" 10 && stop_readers
'

is_pruned () {
    test "$(counter reclaim.chunks_free)" = 0 && test "$(json reclaim.chunks_condemned status.json)" = 0 &&
        test "$(json workers.w1.chunks status.json)" = 1
}
asking () {
    test -e opened || ! kill -0 $ask_pid
}
start_asking () {
    { ask "$(who_follows | head -n 1)" /file ". \"$srcdir/t/lib/wait.sh\"; touch opened; wait_until 600 test -e pruned" & ask_pid=$!; } &&
        wait_until 120 asking && test -e opened
}
test_expect_success 'a follower orders no chunk for a handle whose version has been reclaimed' '
    wait_until 120 start_asking && dfs-client rm /file && wait_until 300 is_pruned && touch pruned && wait $ask_pid &&
    cat replies && grep "^fetch" replies && ! grep "^fetch worker [1-9]\|^stat size" replies
'

# --- the master key ---

test_expect_success 'one follower loses the master key' '
    dfs-client mkdir --encrypt managed /sealed && dfs-client put file /sealed/file && dfs-client put file /plain &&
    keyless=$(who_follows | head -n 1) && dfs-cluster stop "$PWD/c" $keyless && mv c/keys/master-key . &&
    dfs-cluster start "$PWD/c" $keyless && wait_until 60 grep master_key_missing c/logs/$keyless.log
'

test_expect_success 'it serves plain files, and refuses to open encrypted ones' '
    plain () { ask $keyless /plain true && grep "^fetch worker [1-9]" replies; } && wait_until 120 plain &&
    test_must_fail ask $keyless /sealed/file true && grep "^open .*NOTLEADER" replies
'

test_expect_success 'readers of an encrypted file fall back to the leader' '
    one_other () { other=$(followers | grep -vx $keyless) && test "$(echo "$other" | wc -w)" = 1; } && wait_until 60 one_other &&
    dfs-cluster stop "$PWD/c" $other && start_readers /sealed/register &&
    logs "follower_left broker=$keyless .*refused" 1 && logs "^wrote" 10 && stop_readers &&
    cluster_down c
'

# --- a rolling upgrade ---

# upgrade BROKER: restarts it with the programs under test.
upgrade () {
    dfs-cluster stop "$PWD/u" "$1" && dfs-cluster start "$PWD/u" "$1" && wait_until 120 health_is ok && logs "^wrote" 10
}
test_expect_success OLD 'many readers use a cluster of release 3' '
    release 3 cluster_make u --brokers 3 --workers 1 --replicas 1 --inline-max 0 && DFS_CONFIG=$PWD/u/cluster.cfg && patient &&
    release 3 dfs-cluster start "$PWD/u" && dfs-client admin user add anna --here && dfs-client share / anna &&
    dfs-client put file /file && start_readers /register && logs "^wrote" 20
'

test_expect_success OLD 'a new leader offers no old follower' '
    upgrade b1 && wait_until 60 leads_when_asked b1 && logs "^wrote" 50 && ! grep follower_ load
'

test_expect_success OLD 'it offers the first new follower, whose reads an old worker serves' '
    upgrade b2 && wait_until 60 leads_when_asked b1 && logs "follower_reads broker=b2" 1 && logs "^wrote" 20 &&
    ! grep "broker=b3" load && old_clients_read /file file
'

test_expect_success OLD 'an old leader takes the readers back' '
    wait_until 60 leads_when_asked b3 && logs "^wrote" 20
'

test_expect_success OLD 'the remaining nodes and the format level are upgraded, and no read has failed' '
    upgrade b3 && upgrade w1 && dfs-client admin upgrade && logs follower_reads 1 && logs "^wrote" 20 && stop_readers &&
    cluster_down u
'

test_done
