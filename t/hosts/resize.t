#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Working hosts and single nodes are added, replaced and removed under systemd"
. "${srcdir:-.}/t/hosts/lib.sh"
. "$srcdir/t/hosts/lib/membership.sh"

refused () { # PATTERN ARGUMENT…
    ! ws dfs-cluster "${@:2}" 2>err && grep -e "$1" err
}

test_expect_success 'mistakes and dry runs change nothing' '
    office_up --gateways-on store3 && hosts_up store4 && writer_start && ws cat office/cluster.cfg >before &&
    refused "choose one with --host" add-worker office w4 && refused "cannot reach" host add office localhost &&
    refused "no such host" host remove office store4 && refused "add a broker first" host remove office store3 &&
    refused "already in the cluster" host replace office store3 store2 && refused store9 host add office store4 store9 &&
    ws dfs-cluster host add --dry-run office store4 && ws dfs-cluster host replace --dry-run office store3 store4 &&
    ws dfs-cluster host remove --dry-run --force office store3 && ws cat office/cluster.cfg | cmp - before &&
    worker_is w3 up && units_are store4
'

test_expect_success 'a fourth host gets a worker, although the command is killed' '
    killed_after "copying" host add office store4 && ws dfs-cluster host add office store4 &&
    units_are store4 worker@w4 && worker_is w4 up && writer_progress
'

test_expect_success 'single nodes are enabled and disabled' '
    ws dfs-cluster add-broker --host store4 office b4 && ws dfs-cluster add-worker --host store4 office w5 &&
    units_are store4 broker@b4 worker@w4 worker@w5 && ws dfs-cluster remove-broker office b4 &&
    units_are store4 worker@w4 worker@w5
'

test_expect_success 'the host is drained and removed, although the command is killed' '
    killed_after "copying" host remove office store4 && ws dfs-cluster host remove office STORE4 && units_are store4 &&
    ! on store4 pgrep dfs-worker && ws test ! -e office/keys/worker-w4 && wait_until 60 healthy
'

test_expect_success 'the working host of the leader is replaced, although the command is killed' '
    wait_until 60 leads_when_asked b3 && killed_after "waiting for broker" host replace office store3 store4 &&
    killed_after "worker w3: stopped" host replace office store3 store4 && ws dfs-cluster host replace office store3 store4 &&
    units_are store3 && units_are store4 broker@b5 gateway@g1 worker@w6 && voters_are b1 b2 b5 && wait_until 60 healthy
'

test_expect_success 'a dead host is removed, and the next host gets a broker' '
    host_power_cut store4 && wait_until 60 worker_is w6 dead && wait_until 60 broker_is b5 down &&
    ws dfs-cluster host remove office store4 && ws dfs-cluster host add office store3 &&
    units_are store3 broker@b6 worker@w7 && voters_are b1 b2 b6 && wait_until 60 healthy
'

test_expect_success 'no write has failed, and all files are intact' '
    writer_check && writer_no_errors && all_verified
'

test_done
