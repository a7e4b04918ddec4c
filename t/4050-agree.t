#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A broker whose namespace is not that of the others is found and repairs itself; a wrong clock is found too"
. "${srcdir:-.}/t/lib/cluster.sh"
C=$PWD/c/cluster.cfg

# What a broker's records say of its namespace is altered while it is stopped.
alter () {
    dfs-cluster stop c "$1" && "$builddir/t/lib/alter" "c/data/$1" $2 && dfs-cluster start c "$1"
}
said () {
    dfs-client status >text && grep -q "$1" text
}
files_go_on () {
    files_n=$((${files_n:-0} + 1)) && echo $files_n >file && dfs-client put file /f$files_n &&
    dfs-client cat /f$files_n >out && test_cmp file out
}
has_healed () {
    grep -q namespace_set_aside "c/logs/$1.log" && test ! -e "c/data/$1/namespace.damaged" && health_is ok
}

# the wall clock of what is run is so many seconds ahead
with_clock () {
    ahead=$1 && shift &&
    OTHERCLOCK=$ahead LD_PRELOAD=$builddir/t/lib/otherclock.so "$@"
}
# has_handed_over COUNT: after its first handover, b1 keeps the leadership for 30 seconds.
has_handed_over () {
    test "$(grep -c network_handover c/logs/b1.log)" -ge "$1"
}
freed () {
    dfs-client status --json >st && test $(($(json reclaim.chunks_free st) + $(json reclaim.chunks_condemned st))) -gt 0
}

test_expect_success 'three brokers' '
    cluster_up c --brokers 3 --workers 3 --chunk-size 64KiB --history 1s && wait_until 60 health_is ok && files_go_on
'

# A directory in the place of state.part keeps the broker from fetching a copy.
test_expect_success 'one applied an entry in another way: the next hash in the log finds it, the others serve on' '
    b=$(who_follows | head -n 1) && mkdir c/data/$b/state.part && alter $b kept && files_go_on &&
    wait_until 60 grep -q state_not_fetched c/logs/$b.log && wait_until 60 said "metadata of broker $b is damaged or differs" &&
    cat text && files_go_on && wait_until 60 health_is degraded && test -s c/data/$b/namespace.damaged/data.mdb
'

test_expect_success LONG 'it does not lead, whoever asks it to' '
    test_must_fail dfs-client admin brokers transfer $b && test "$(leader)" != $b && files_go_on
'

test_expect_success 'it fetches a copy by itself, and may lead again' '
    rmdir c/data/$b/state.part && wait_until 60 has_healed $b && wait_until 60 leads_when_asked $b && files_go_on
'

test_expect_success 'a broker whose records do not match its own hash finds that, and heals' '
    b=$(printf "b1\nb2\n" | grep -v $b | head -n 1) && alter $b && wait_until 60 has_healed $b && files_go_on
'

only_clock_is_wrong () {
    dfs-client status --check | grep ": CLOCK_WRONG (b1) |"
}

# Overwritten a moment ago: what nothing refers to any more, but for the past.
test_expect_success LONG 'a leader whose clock is not that of the others prunes nothing, and says so' '
    dfs-cluster stop c b1 && with_clock 3600 dfs-cluster start c b1 && wait_until 60 only_clock_is_wrong &&
    wait_until 60 leads_when_asked b1 && wait_until 60 has_handed_over 1 &&
    wait_until 60 leads_when_asked b1 && wait_until 60 said "clock of broker b1 is 3[56][0-9]* s ahead of the other brokers" &&
    random_file big 200000 1 && dfs-client put big /big && random_file big 200000 2 && dfs-client put big /big &&
    { ! wait_at_most 5 freed || has_handed_over 2; } && dfs-client cat /big >out && cmp big out && health_is degraded && files_go_on
'

test_expect_success LONG 'one whose clock is right does it' '
    dfs-client admin brokers transfer b2 && wait_until 60 freed && wait_until 60 only_clock_is_wrong &&
    dfs-cluster restart c b1 && wait_until 60 health_is ok && ! said "clock of broker"
'

test_expect_success 'the brokers agree at the end' '
    cluster_down c && for b in b1 b2 b3; do dfs-broker --config "$C" --node $b --fsck || return 1; done
'

test_done
