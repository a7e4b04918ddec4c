#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Clients of earlier releases survive long waits for a rate limit"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/rate_limits.sh"

test_expect_success OLD 'a cluster has users and small chunks' '
    cluster_up c --workers 1 --replicas 1 && dfs-client admin policy set default --chunk-size 64KiB &&
    for user in anna ben carl dora; do dfs-client admin user add $user --here --write / || return 1; done &&
    random_file f 1048576 1 && dfs-client put f /f
'

# These clients give up on a piece after 10 s and on a grant after 20 s, and then ask again.
test_expect_success OLD 'older clients wait longer than their own timers, and release 2 longer than its timeout' '
    random_file g 393216 2 && limit anna --write 12KiB && limit ben --read 48KiB && limit carl --read 4KiB && limit dora --ops 1 &&
    head -c 70000 f >two-chunks && dfs-client put two-chunks /two-chunks &&
    { takes_at_least 2500 release 1 dfs-client --user anna put g /g & put=$!; } &&
    { takes_at_least 1800 release 1 dfs-client --user ben get /f out1 & get=$!; } &&
    { takes_at_least 1400 release 2 dfs-client --user carl get --timeout 10 /two-chunks out2 & late=$!; } &&
    takes_at_least 1300 release 2 dfs-client --user dora mkdir --timeout 10 $(seq -f /dir%g 16) &&
    wait $put && wait $get && wait $late && cmp f out1 && cmp two-chunks out2 && dfs-client cat /g | cmp - g &&
    test "$(dfs-client ls / | grep -c dir)" = 16
'

test_expect_success OLD 'the cluster stops cleanly' '
    cluster_down c
'

test_done
