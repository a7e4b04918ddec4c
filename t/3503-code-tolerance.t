#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Erasure coding never lowers fault tolerance, unless an administrator accepts that"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"

rack_gap="survive the loss of 0 failure domains at location level 1 (such as rack-.), but 3 replicas would survive the loss of 1"

# two_racks NAME: starts six workers in two racks, and stores /f with three replicas.
two_racks () {
    cluster_make "$1" --workers 6 --replicas 3 && patient &&
        sed -i -e "s|local/\(w[123]\)|rack-a/\1|" -e "s|local/\(w[456]\)|rack-b/\1|" \
            -e "s/history = .*/&\n    upload-timeout = 1s\n    reclaim-grace = 1s/" "$DFS_CONFIG" &&
        dfs-cluster start "$1" && dfs-client put f /f
}
# stored_as PATH REPLICAS SHARDS
stored_as () {
    dfs-client explain --json "$1" >explain.json &&
        test "$(json 0.replicas explain.json worker | wc -l) $(json 0.shards explain.json worker | wc -l)" = "$2 $3"
}
blocked_or_coded () { # PATH
    status_says "cannot erasure-code 1 chunk: the shards would survive fewer failures" || stored_as "$1" 0 6
}
accepted_is () { # POLICY true|false
    dfs-client admin policy list --json >policies && test "$(json "$1.lower_tolerance_accepted" policies)" = "$2"
}
set_default () {
    dfs-client admin policy set default "$@" 2>err
}

test_expect_success '4+2 on two racks keeps the replicas, and says why' '
    random_file f 1500000 1 && two_racks c && set_default --code 4+2 --code-after 0 &&
    wait_until 60 blocked_or_coded /f && stored_as /f 3 0 && grep "4+2 would $rack_gap; chunks stay replicated" err
'

test_expect_success 'an administrator accepts the loss, and explain and the audit log show it' '
    set_default --lower-tolerance accept && grep "is accepted" err && wait_until 60 stored_as /f 0 6 &&
    test "$(json 0.rule explain.json) $(json 0.lower_tolerance explain.json)" = "met true" &&
    dfs-client admin user add anna --here && dfs-client share / anna &&
    dfs-client explain --user anna /f >out && grep "$rack_gap (accepted)" out && wait_until 60 health_is ok &&
    dfs-client admin audit >out && grep "lower fault tolerance accepted" out &&
    test_expect_code 5 dfs-client admin policy set --user anna default --lower-tolerance accept
'

test_expect_success 'the acceptance survives other changes, also by an old client, and is not inherited' '
    set_default --compress off && accepted_is default true &&
    { ! test_have_prereq OLD || release 3 set_default --compress on; } && accepted_is default true &&
    dfs-client admin policy create heir --replicas 3 2>err && grep "stay replicated" err && accepted_is heir false
'

test_expect_success 'it covers neither more replicas nor another code' '
    random_file g 1500000 2 && dfs-client put --replicas 5 g /g 2>err && grep "5 replicas .* stay replicated" err &&
    wait_until 60 blocked_or_coded /g && stored_as /g 5 0 &&
    dfs-client admin policy set heir --lower-tolerance ACCEPT && accepted_is heir true &&
    dfs-client admin policy set heir --code 5+1 && accepted_is heir false &&
    test_expect_code 2 set_default --lower-tolerance yes &&
    test_expect_code 2 set_default --code off --lower-tolerance accept
'

test_expect_success 'without the acceptance, the replicas return' '
    set_default --lower-tolerance refuse && wait_until 60 stored_as /f 3 0
'

test_expect_success '3+3 needs no acceptance and survives a rack, but does not replace five replicas' '
    set_default --code 3+3 && test_must_be_empty err && wait_until 60 stored_as /f 0 6 &&
    wait_until 60 blocked_or_coded /g && stored_as /g 5 0 &&
    dfs-client put --replicas 5 g /g 2>err && grep "loss of 3 workers, but 5 replicas would survive the loss of 4" err &&
    dfs-cluster stop c w1 w2 w3 && dfs-client cat /f | cmp - f && cluster_down c
'

test_expect_success OLD 'with brokers of release 3, the client refuses the code, and explain reports the stripes' '
    release 3 two_racks d && DFS_CONFIG=$PWD/d/cluster.cfg &&
    test_must_fail dfs-client admin policy set default --code 4+2 --code-after 0 2>err && grep "$rack_gap, and brokers before" err &&
    set_default --code 4+2 --code-after 0 --lower-tolerance accept && wait_until 60 stored_as /f 0 6 &&
    test "$(json 0.rule explain.json) $(json 0.unmet_level explain.json)" = "crowded 1" &&
    dfs-client explain /f >out && grep ": not met$" out && grep "1 of 1 stripes $rack_gap$" out
'

test_expect_success OLD 'new brokers restore the replicas at format level 3' '
    release 3 dfs-cluster stop d && dfs-cluster start d && wait_until 120 stored_as /f 3 0 &&
    test_must_fail dfs-client admin policy set default --lower-tolerance accept 2>err && grep "level 4" err &&
    set_default --min-replicas 1 && grep "stay replicated" err &&
    dfs-cluster stop d w4 w5 w6 && dfs-client cat /f | cmp - f && cluster_down d
'

test_done
