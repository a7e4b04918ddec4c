#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="A dead host is replaced in one command, and is refused when it boots again"
. "${srcdir:-.}/t/hosts/lib.sh"
. "$srcdir/t/hosts/lib/membership.sh"

gateway_reads () { # HOST
    on "$1" curl -fsS -m 20 --aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD \
        -u "$(json id s3.json):$(json secret s3.json)" http://127.0.0.1:9080/bucket/file | cmp - shared/file
}
logged () { # HOST UNIT PATTERN
    root_on "$1" journalctl -b -q -u "dfs-$2" | grep -e "$3"
}
noticed () { # NUMBER
    wait_until 60 worker_is "w$1" dead && wait_until 60 broker_is "b$1" down
}

test_expect_success 'three hosts run two gateways, a link and an alarm' '
    office_up --encrypt --gateways-on store1,store3 && dfs-client admin user add --admin --here link &&
    printf "links\n    l1\n        host = store3\nalarm\n    command = true\n    delay = 2s\n" | ws "cat >>office/cluster.cfg" &&
    ws dfs-cluster apply office && random_file shared/file 300000 1 && dfs-client mkdir /bucket &&
    dfs-client put /shared/file /bucket/ && dfs-client key add --json --s3 --dir / test >s3.json && gateway_reads store3 &&
    ws "\$(dfs-client admin user add --admin idle) --config idle/cluster.cfg" && writer_start
'

test_expect_success 'an unreachable machine and a dry run change nothing' '
    ws "cat office/cluster.cfg office/keys/*" >before && host_power_cut store3 && noticed 3 &&
    ! ws dfs-cluster host replace office store3 && host_create spare store3 && host_boot spare && host_install spare &&
    { ws dfs-cluster status office >out; grep "store3 has no configuration: .* host replace DIR store3" out; } &&
    ws dfs-cluster host replace --dry-run office store3 && ws "cat office/cluster.cfg office/keys/*" | cmp - before
'

test_expect_success 'a new machine takes over the name and all nodes, although the command is killed' '
    killed_after "replaced the key" host replace office store3 && ws dfs-cluster host replace office store3 &&
    units_are spare broker@b3 gateway@g2 link@l1 worker@w3 && wait_until 60 healthy && voters_are b1 b2 b3 &&
    gateway_reads spare && gateway_reads store1
'

test_expect_success 'clients that knew the old key follow the new broker' '
    wait_until 60 leads_when_asked b3 && writer_progress && gateway_reads store1 &&
    dfs-client cat --config idle/cluster.cfg /bucket/file | cmp - shared/file
'

test_expect_success 'the old machine is refused, sends no alarm, and floods no log' '
    since=$(date +%s) && host_boot store3 && wait_until 60 logged store3 worker@w3 broker_refused &&
    wait_until 60 logged store3 broker@b3 alarm_withheld && wait_until 60 logged store3 link@l1 "rejects the key" &&
    ! gateway_reads store3 && writer_progress && ! logged store3 broker@b3 " alarm " &&
    for host in store1 spare; do
        root_on $host journalctl -q -u "dfs-*" --since @$since >log && cat log &&
            test "$(wc -l <log)" -lt $((20 * (($(date +%s) - since) / 60 + 1))) || return 1
    done && wait_until 60 healthy && host_power_cut store3
'

test_expect_success 'a dead host is replaced by one with another name' '
    hosts_up store4 && host_power_cut store2 && noticed 2 && ws dfs-cluster host replace office store2 store4 &&
    units_are store4 broker@b2 worker@w2 && wait_until 60 healthy && voters_are b1 b2 b3 && ! ws grep store2 office/cluster.cfg
'

test_expect_success 'a single gateway moves' '
    ws dfs-cluster replace --go --host store4 office g1 && units_are store1 broker@b1 worker@w1 && gateway_reads store4
'

test_expect_success 'a machine that still runs loses its name and its nodes' '
    host_create successor store1 && host_boot successor && host_install successor && ws dfs-cluster host replace office store1 &&
    units_are successor broker@b1 worker@w1 && wait_until 60 healthy && voters_are b1 b2 b3 && writer_progress &&
    wait_until 60 logged store1 broker@b1 alarm_withheld && wait_until 60 logged store1 worker@w1 broker_refused
'

test_expect_success 'no write has failed, and all files are intact' '
    writer_check && writer_no_errors && all_verified
'

test_done
