#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A follower relays for clients that cannot reach the leader"
if test -z "${MOUNTS_READY-}" && unshare -mn true 2>/dev/null; then
    MOUNTS_READY=1 exec unshare -mn sh -c 'ip link set lo up && exec sh "$@"' sh "$0" "$@"
fi
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/hosts.sh"
. "$srcdir/t/health/lib.sh"
. "$srcdir/t/health/network.sh"

HEALTH_BUSY=1
fuse_prereq
case_failed () {
    touch load/stop release
}

# The test, its mounts and the gateway run on 10.88.0.100. Host 5 reaches all brokers.
# b1 is the first broker that a client tries.
cut_off () {
    ip neigh replace 10.88.0.1 lladdr 02:00:00:00:00:99 dev eth0 nud permanent
}
reconnect () {
    ip neigh del 10.88.0.1 dev eth0
}
direct () {
    host_run 5 dfs-client "$@"
}
b1_leads_again () {
    direct admin broker transfer b1 && direct status --json >s.json && test "$(json brokers.b1.role s.json)" = leader
}
# with_b1 COMMAND…: runs the command while b1 leads. A busy machine can cause an election at any time.
with_b1 () {
    wait_until 120 b1_leads_again && "$@"
}
# relayed USER: the leader has accepted that user through a relay.
relayed () {
    grep "client_relayed .*user=$1 peer=10.88.0.100" c/logs/b1.log >/dev/null
}

test_expect_success HOSTS 'the clients lose the host of the leader' '
    rack 1,2,3 4 --replicas 1 --inline-max 0 && mount_key && s3_key s3 &&
    dfs-client admin user add anna --here && dfs-client mkdir /anna /secret && dfs-client share /anna anna --write &&
    dfs-client share /secret --private && dfs-client put file /secret/file && cut_off
'

test_expect_success HOSTS 'a user writes and reads files, with the same permissions as before' '
    writes () { dfs-client --user anna put file /anna/file && relayed anna; } && wait_until 120 with_b1 writes &&
    dfs-client --user anna cat /anna/file >back && cmp file back &&
    test_must_fail dfs-client --user anna cat /secret/file && test_must_fail dfs-client --user anna admin user add ben
'

test_expect_success HOSTS 'a name with a space is one field in the log' '
    dfs-client admin user add "Ben Roth" --here --read /anna &&
    lists () { dfs-client --user "Ben Roth" ls /anna && relayed "\"Ben Roth\""; } && wait_until 120 with_b1 lists
'

test_expect_success HOSTS 'no chunk passes through a broker' '
    received () { host_run "$1" cat /sys/class/net/eth0/statistics/rx_bytes; } &&
    total () { echo $(($(received 1) + $(received 2) + $(received 3))); } &&
    random_file large 30000000 2 && before=$(total) && with_b1 dfs-client put large /large &&
    dfs-client cat /large >back && cmp large back && test $(($(total) - before)) -lt 25000000
'

test_expect_success HOSTS 'administration and the status come from the leader' '
    with_b1 dfs-client admin user add ben --here && wait_until 60 health_is ok
'

test_expect_success HOSTS 'the gateway serves S3' '
    with_b1 s3_curl -X PUT "$s3/bucket" && s3_curl -T file "$s3/bucket/f" && s3_curl -o back "$s3/bucket/f" && cmp file back
'

test_expect_success HOSTS,FUSE 'a mount learns of changes, and holds locks' '
    mkdir a b && with_b1 mount_at a && mount_at b && echo one >a/watched &&
    notified () { cat a/watched && echo more | direct append - /watched && grep "^dfs_mount_changes_received_total [1-9]" a/.dfs-stats; } &&
    wait_until 60 notified &&
    { flock a/watched sh -c ". \"$srcdir/t/lib/wait.sh\"; touch locked; wait_until 900 test -e release" & holder=$!; } &&
    wait_until 60 test -e locked && test_expect_code 1 flock -n b/watched true
'

more_acks () {
    test "$(wc -l <load/0)" -gt "$1"
}
progress () {
    wait_until 300 more_acks $(($(wc -l <load/0) + 5))
}
test_expect_success HOSTS 'changes take effect once while the relays and the leader die' '
    mkdir load && { "$builddir/t/lib/ledger" run "$DFS_CONFIG" "$PWD/load" 3 3600 >load.out 2>&1 & load=$!; } &&
    wait_until 60 test -s load/0 && for victim in b2 b3 b1; do
        with_b1 progress && kill -KILL "$(cluster_pid c $victim)" && progress && host_run 5 dfs-cluster start "$PWD/c" $victim &&
            wait_until 120 health_is ok || return 1
    done &&
    with_b1 progress && touch load/stop && wait_job $load load.out && grep "errors 0" load.out &&
    "$builddir/t/lib/ledger" check "$DFS_CONFIG" "$PWD/load"
'

# The restarted brokers have inherited the mounts, so umount would not end the processes.
test_expect_success HOSTS,FUSE 'the lock has survived' '
    test_expect_code 1 flock -n b/watched true && touch release && wait $holder && flock b/watched true &&
    kill $(mount_pid a) $(mount_pid b) && wait_until 60 eval "! mount_pid a && ! mount_pid b"
'

# ask_relay MODE ARGUMENT: anna asks b2 for a relay to b1.
ask_relay () {
    "$builddir/t/session/ask_relay" "$DFS_CONFIG" anna "${broker:-b2}" b1 "$@" >replies && cat replies
}
replies_are () {
    test "$(sed "s/^DFS_//" replies | paste -sd ,)" = "$1"
}

test_expect_success HOSTS 'a client cannot claim the key of another user, at a follower or at the leader' '
    claims () { broker=$1 && ask_relay claim ben && replies_are "$2"; } &&
    wait_until 120 with_b1 claims b2 "EUNAVAIL,welcome from b1,EAUTH" && reconnect &&
    wait_until 120 with_b1 claims b1 "EUNAVAIL,welcome from b1,EUNAVAIL" && cut_off && broker=
'

# The handle of ask_relay takes one of the 256.
test_expect_success HOSTS,MANY_FILES 'a follower limits the number of relays' '
    dfs-cluster stop "$PWD/c" g1 &&
    limited () { ask_relay many 258 >/dev/null && test "$(grep -c welcome replies)" = 255 && test "$(grep -c NOTLEADER replies)" = 3; } &&
    (ulimit -n 4096 && wait_until 300 with_b1 limited) && dfs-cluster start "$PWD/c" g1
'

test_expect_success HOSTS 'a follower ends a relay whose messages pile up' '
    rule="ip -n $hosts_prefix-1 rule" &&
    with_b1 ask_relay fill "$rule add pref 1 ipproto tcp sport 9000 to 10.88.0.2 blackhole" && $rule del pref 1 &&
    grep NOTLEADER replies && test "$(sed -n "s/^sent //p" replies)" -lt 400
'

test_expect_success HOSTS 'a user who is disabled loses a relayed session' '
    rm -f stop && : >reads && with_b1 true &&
    { "$builddir/t/session/register" "$DFS_CONFIG" /anna/register 1 anna >reads 2>reads.err & reader=$!; } &&
    wait_until 120 grep "wrote 3" reads && touch may-fail && direct admin user disable anna && touch denied &&
    n=$(grep -c wrote reads) && wait_until 120 grep "wrote $((n + 4))" reads && touch stop && wait_job $reader reads.err
'

# Counts the connections from this host to the client ports of the given brokers.
connections () {
    for host in "$@"; do ss -Htn state established dst "10.88.0.$host"; done | wc -l
}
test_expect_success HOSTS 'a running client returns to the leader when it can' '
    dfs-cluster stop "$PWD/c" g1 && rm stop may-fail denied && : >reads && with_b1 true &&
    { "$builddir/t/session/register" "$DFS_CONFIG" /register 1 mounter >reads 2>reads.err & reader=$!; } &&
    wait_until 120 grep "wrote 3" reads && test "$(connections 2 3)" -gt 0 && reconnect &&
    returned () { test "$(connections 2 3)" = 0 && test "$(connections 1)" -gt 0; } && wait_until 600 with_b1 returned &&
    touch stop && wait_job $reader reads.err
'

test_expect_success HOSTS 'the cluster stops cleanly' '
    cluster_down c
'

test_done
