#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Hosts that change their address, lose power, or sit behind a firewall"
. "${srcdir:-.}/t/hosts/lib.sh"

# connected HOST PORT COUNT: the host has that many connections to its port at its present address,
# from other hosts.
connected () {
    test "$(root_on "$1" "ss -Htn state established src $(host_address "$1"):$2 not dst $(host_address "$1")" | wc -l)" -ge "$3"
}
# timed TEXT COMMAND…: reports how long the command takes.
timed () {
    local start=$SECONDS
    "${@:2}" && echo "# $1: $((SECONDS - start)) s" >&5
}
leads () {
    test "$(who_leads)" = "$1" || { dfs-client admin brokers transfer "$1" && false; }
}
# block RULE HOST…: drops the incoming packets that match an nftables rule, until unblock or the end of the case.
block () {
    local host
    test_when_finished each unblock "${@:2}"
    for host in "${@:2}"; do
        root_on "$host" nft "table inet test { chain input { type filter hook input priority 0; $1 drop; }; }" || return
    done
}
unblock () { # HOST
    root_on "$1" nft flush ruleset
}
status_has () {
    dfs-client status >status.out
    grep "$1" status.out
}
mount_writes () { # MOUNT POINT
    ws "head -c 3000000 /dev/urandom >data && timeout 120 dd if=data of=$1/data conv=fsync status=none &&
        dfs-client --config ${1%.mnt}/cluster.cfg cat /data | cmp - data"
}

test_expect_success 'start a cluster, a writer and a mount' '
    office_up && writer_start && wait_until 30 leads b1 &&
    ws "mkdir office.mnt && dfs-mount office.mnt" && mount_writes office.mnt
'

test_expect_success 'all nodes follow a running host to its new address' '
    host_new_address store3 &&
    timed "workers reach the moved broker" wait_until 12 connected store3 9001 2 &&
    wait_until 30 leads b3 && wait_until 30 healthy && mount_writes office.mnt && writer_progress && writer_check
'

test_expect_success 'a host that is switched off is not said to refuse connections' '
    host_power_cut store3 && writer_progress &&
    ws "mkdir off && cp -r office/keys off && sed \"s/host = store./host = store3/; /port = /d; /stream-ports/d\" office/cluster.cfg |
        awk \"{ print } /host = / { print \\\"        port = \\\" 9000 + 10 * n++ }\" >off/cluster.cfg" &&
    test_must_fail dfs-client --config off/cluster.cfg --timeout 20 ls / 2>err && cat err &&
    grep "does not respond" err && test_must_fail grep refuses err
'

test_expect_success 'it returns at another address, and takes the place of a second failed host' '
    host_disconnect store1 && host_boot store3 && host_new_address store3 &&
    timed "writes continue on the moved host" writer_progress && mount_writes office.mnt &&
    host_connect store1 && timed "workers return after an outage" wait_until 12 connected store1 9001 2 &&
    wait_until 60 healthy && writer_check
'

test_expect_success 'health names a follower that lacks a worker' '
    wait_until 30 leads b1 && block "ip saddr $(host_address store2) tcp dport 9001" store3 &&
    timed "the note appears" wait_until 12 status_has "broker b3 lacks the connection or the chunk list of w2, so" &&
    health_is degraded && test_expect_code 1 dfs-client status --check &&
    unblock store3 && timed "the note disappears" wait_until 30 healthy
'

test_expect_success 'get names the port and the firewall if the stream ports are closed' '
    block "tcp dport 20000-20999" store1 store2 store3 &&
    test_must_fail dfs-client --timeout 6 get /data copy 2>err && cat err &&
    grep "worker w.: cannot connect to port 20... on store. (the firewall must allow" err &&
    each unblock store1 store2 store3 && writer_check
'

test_expect_success 'put gives up and names the port if the port of the workers is closed' '
    block "ip saddr $(host_address workstation) tcp dport 9010" store1 store2 store3 &&
    timed "put fails" test_expect_code 6 ws "head -c 300000 /dev/urandom >new && timeout 200 dfs-client --verbose --timeout 10 put new /new" 2>err &&
    cat err && grep "/new: worker w. at .*:9010 does not respond" err &&
    test $(grep -c worker_gone err) -le 12 &&
    each unblock store1 store2 store3 && writer_progress && writer_check && writer_stop
'

test_expect_success 'a mount follows the only broker of a cluster to its new address' '
    hosts_up store4 && ws "dfs-cluster init single --hosts store4 && dfs-cluster apply single &&
        mkdir single.mnt && dfs-mount --config single/cluster.cfg single.mnt" && mount_writes single.mnt &&
    host_new_address store4 && timed "the mount writes again" mount_writes single.mnt
'

test_expect_success 'a worker does not flood its log while a new cluster waits for its last broker' '
    ws "dfs-cluster init waiting --brokers 3 --workers 1 && cd waiting &&
        for node in broker:b1 broker:b2 worker:w1; do
            setsid -f dfs-\${node%:*} --config cluster.cfg --node \${node#*:} >>/shared/waiting.log 2>&1 </dev/null
        done" &&
    wait_until 30 grep broker_says shared/waiting.log && wait_until 30 grep founding_waits shared/waiting.log &&
    test $(grep -c "warn .* node=w1" shared/waiting.log) -le 10
'

test_done
