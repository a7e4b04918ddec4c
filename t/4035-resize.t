#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Brokers are added and removed under load, clients follow, and a killed command can be repeated"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/two_clusters.sh"
fuse_prereq

voters_are () { # NAME…
    dfs-client status --json >status.json && test "$(json brokers status.json name voter | sort | xargs)" = "$(printf '%s true\n' "$@" | xargs)"
}
port_of () { # NUMBER
    echo $((away_port + ($1 % 6) * 5))
}
add () { # NUMBER
    dfs-cluster add-broker --port "$(port_of "$1")" c "b$1"
}
joined () { # MACHINE ARGUMENTS…
    machine=$1 && shift && DFS_CONFIG=$PWD/$machine/cluster.cfg dfs-client "$@"
}
works () {
    round=$((round + 1)) && random_file new 100000 $round && dfs-client put new /secret/new &&
        dfs-client cat /secret/new | cmp - new && dfs-client cat /secret/old | cmp - old
}
append_until_stopped () {
    set +x && i=0 && while test ! -e stop; do
        i=$((i + 1)) && echo $i | joined active append - /log && echo $i >>acknowledged || return 1
    done
}
# Runs dfs-cluster, and kills it at its Nth call of SYSCALL.
killed_at () { # SYSCALL N ARGUMENTS…
    syscall=$1 && when=$2 && shift 2 &&
        ! strace -o trace -e "trace=$syscall" -e "inject=$syscall:signal=KILL:when=$when" dfs-cluster "$@" && grep "killed by SIGKILL" trace
}
round=0

test_expect_success 'clients join a cluster with one broker and encrypted data' '
    cluster_make c --workers 2 --replicas 2 --gateways 1 --master-key && patient &&
    sed -i "/^    b1/,/port/s/port = 0/port = $(port_of 1)/" c/cluster.cfg && dfs-cluster start c &&
    dfs-client mkdir --encrypt managed /secret && random_file old 300000 99 && dfs-client put old /secret/ &&
    dfs-client snapshot create early && s3_key all && s3_curl "$s3/secret/old" | cmp - old &&
    for machine in active idle mounted; do
        $(dfs-client admin user add --admin $machine) --config $machine/cluster.cfg || return 1
    done && cat c/run/[wg]*.ready c/run/b1.ready >processes
'

test_expect_success FUSE 'one client mounts it' '
    (DFS_CONFIG=$PWD/mounted/cluster.cfg && mkdir mnt && dfs-mount mnt) && cmp old mnt/secret/old
'

test_expect_success 'mistakes change nothing' '
    cp c/cluster.cfg before && test_must_fail dfs-cluster remove-broker --force c b1 &&
    test_expect_code 3 dfs-cluster remove-broker c b9 && test_must_fail dfs-cluster add-broker c w1 &&
    test_must_fail dfs-cluster add-broker --port $(port_of 1) c b2 && test_expect_code 4 dfs-cluster add-broker --port 1 c b1 &&
    test_cmp before c/cluster.cfg && test -f c/keys/worker-w1_secret
'

test_expect_success 'the cluster grows to three brokers without a restart' '
    { append_until_stopped & } && writer=$! && add 2 && status_says "either of its two" && add 3 && add 3 && voters_are b1 b2 b3 &&
    cat c/run/[wg]*.ready c/run/b1.ready | test_cmp processes - && test_must_fail dfs-cluster remove-broker c b2
'

test_expect_success 'a client that knows only a follower learns of the leader' '
    wait_until 60 leads_when_asked b2 && joined idle cat /secret/old | cmp - old && wait_until 60 leads_when_asked b1
'

test_expect_success 'all clients survive the loss of the first broker' '
    dfs-cluster kill c b1 && works && joined idle cat /secret/new | cmp - new &&
    wait_until 60 s3_curl -o back "$s3/secret/new" && cmp new back
'

test_expect_success 'a broker that the quorum needs is not removed, but a dead one is' '
    wait_until 60 broker_is b1 down && test_must_fail dfs-cluster remove-broker --force c b3 2>err && grep quorum err &&
    dfs-cluster remove-broker c b1 && wait_until 60 voters_are b2 b3
'

test_expect_success 'the cluster grows to five, and shrinks to one broker that no client was configured with' '
    add 4 && add 5 && add 6 && voters_are b2 b3 b4 b5 b6 && dfs-cluster remove-broker c b2 && dfs-cluster remove-broker c b3 &&
    dfs-cluster remove-broker --force c b4 && dfs-cluster remove-broker --force c b5 && wait_until 60 voters_are b6 && works &&
    wait_until 60 s3_curl -o back "$s3/secret/new" && cmp new back && status_says "only one broker" &&
    $(joined active admin user add --read / late) --config late/cluster.cfg && joined late cat --at early /secret/old | cmp - old
'

test_expect_success 'every append was acknowledged and stored exactly once' '
    touch stop && wait $writer && dfs-client cat /log | test_cmp acknowledged -
'

test_expect_success FUSE 'the mount has followed' '
    cmp new mnt/secret/new && echo last >mnt/last && umount mnt && dfs-client cat /last | grep last
'

test_expect_success STRACE 'add-broker and remove-broker can be killed at each step' '
    for step in "/^rename 3" "pidfd_send_signal 1" "pidfd_send_signal 2" "clock_nanosleep 1" "clock_nanosleep 2"; do
        killed_at $step add-broker --port $(port_of 1) c b1 && works || return 1
    done && add 1 && voters_are b1 b6 &&
    for step in "clock_nanosleep 1" "pidfd_send_signal 1" "/^rename 2" "pidfd_send_signal 1"; do
        killed_at $step remove-broker --force c b6 && works || return 1
    done && dfs-cluster remove-broker --force c b6 && wait_until 60 voters_are b1 && test ! -e c/keys/broker-b6
'

test_expect_success 'the cluster restarts and stops cleanly' '
    dfs-cluster restart c && works && all_verified && cluster_down c
'

test_done
