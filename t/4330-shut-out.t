#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Who is disabled is out: of a mount that does nothing, and when the leader dies meanwhile"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
fuse_prereq

as () { # USER COMMAND…
    DFS_USER=$1 && shift && { env DFS_USER="$DFS_USER" dfs-client "$@"; code=$?; unset DFS_USER; return $code; }
}
# refused COMMAND…: it ends by itself, with an error.
refused () {
    timeout 200 "$@" 2>err
    code=$?
    cat err
    test $code -ne 0 && test $code -ne 124 && grep -qi "permission denied" err
}

test_expect_success 'a cluster of three brokers, and a colleague' '
    cluster_up c --brokers 3 --workers 3 --replicas 2 && wait_until 60 health_is ok && dfs-client admin user add anna --here &&
    echo text >f && dfs-client mkdir /d && dfs-client put f /d/one && dfs-client put f /d/two && dfs-client share /d anna --write
'

can_read () { cat a/d/two >out 2>/dev/null && cmp f out; }
test_expect_success FUSE 'a mount that does nothing is shut out, too, and goes on when its user is let in again' '
    mkdir a && mount_at a user=anna,wait=5s && cat a/d/one && dfs-client admin user disable anna &&
    for try in "cat a/d/two" "cat a/d/one" "touch a/d/new" "ls a/d"; do wait_until 5 refused $try || return 1; done && test_expect_code 3 dfs-client stat /d/new &&
    dfs-client admin user enable anna && wait_until 60 can_read && touch a/d/new && dfs-client stat /d/new && ls a/d >out &&
    grep new out && umount a
'

# asks BROKER COMMAND…: of that broker alone, with what it has.
asks () {
    awk -v name="$1" "/^[a-z]/ { in_brokers = \$1 == \"brokers\"; other = 0 }
        in_brokers && /^    [^ ]/ { other = \$1 != name }
        !other" c/cluster.cfg >c/only.cfg && shift && DFS_CONFIG=$PWD/c/only.cfg DFS_USER=anna dfs-client "$@"
}
is_out_at () { # BROKER
    asks "$1" ls --stale /d >out 2>&1
    code=$?
    cat out
    test $code = 5
}
# Before, while and after it is asked.
disable_and_kill () { # ROUND LEADER
    case $1 in
    1) dfs-cluster kill c "$2" KILL && dfs-client admin user disable anna ;;
    2) { dfs-client admin user disable anna & } && dfs-cluster kill c "$2" KILL && wait $! ;;
    *) dfs-client admin user disable anna && dfs-cluster kill c "$2" KILL ;;
    esac
}
test_expect_success 'the leader is killed when somebody is disabled: it is done, on every broker' '
    for round in 1 2 2 2 3; do
        lead=$(who_leads) && as anna cat /d/one | cmp - f && disable_and_kill $round "$lead" && test_expect_code 5 as anna cat /d/one &&
            dfs-cluster start c && wait_until 60 health_is ok || return 1
        for b in b1 b2 b3; do wait_until 10 is_out_at $b || return 1; done
        wait_until 60 leads_when_asked "$lead" && test_expect_code 5 as anna cat /d/one && dfs-client admin user enable anna || return 1
    done
'

test_expect_success 'and while they read: the rest does not come' '
    random_file part 4194304 y && for i in 1 2 3 4 5 6 7 8; do cat part part part part part; done >long && dfs-client put long /d/ &&
    mkfifo pipe && { DFS_USER=anna dfs-client get /d/long - >pipe 2>err & } && getter=$! && exec 9<pipe &&
    head -c 100000 <&9 >/dev/null && lead=$(who_leads) && { dfs-client admin user disable anna & } && asker=$! &&
    dfs-cluster kill c "$lead" KILL && wait $asker && cat <&9 >rest && exec 9<&- && { wait $getter; status=$?; } && cat err &&
    echo "$status, $(wc -c <rest) of $(wc -c <long) bytes" && test $status = 5 && test $(wc -c <rest) -lt $(wc -c <long) &&
    dfs-cluster start c && wait_until 60 health_is ok
'

test_expect_success 'it stops cleanly' 'cluster_down c'

test_done
