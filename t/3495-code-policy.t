#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A policy names an erasure code, and chunks stay replicated if it cannot be placed"
. "${srcdir:-.}/t/lib/cluster.sh"

code_is () { # DATA PARITY SECONDS: the settings of the default policy
    dfs-client admin policy list --json >policies &&
        test "$(json 0.data_shards policies) $(json 0.parity_shards policies) $(json 0.code_after_seconds policies)" = "$*"
}

test_expect_success 'a policy has no code at first, and each option keeps the other settings' '
    cluster_up c --workers 2 --replicas 2 && code_is 0 0 2592000 &&
    dfs-client admin policy set default --code 4+2 && code_is 4 2 2592000 &&
    dfs-client admin policy set default --code-after 2d && code_is 4 2 172800 &&
    dfs-client admin policy list >list && grep "compressed, 4+2 after 2d" list &&
    dfs-client admin policy set default --code OFF && code_is 0 0 172800
'

test_expect_success 'invalid codes and delays are refused' '
    for code in 1+1 13+2 4+0 4+5 4 4+2+1 many; do
        test_expect_code 2 dfs-client admin policy set default --code $code 2>err && grep "such as 4+2" err || return 1
    done &&
    test_expect_code 2 dfs-client admin policy set default --code-after soon && code_is 0 0 172800
'

test_expect_success 'two workers are too few for 2+1, and status says so' '
    random_file data 4194304 1 && dfs-client put data /data &&
    dfs-client admin policy set default --code 2+1 --code-after 0 && code_is 2 1 0 &&
    wait_until 60 status_says "cannot erasure-code .* too few failure domains" &&
    copies_verified 2 /data && dfs-client cat /data | cmp - data
'

test_expect_success 'the cluster stops cleanly' '
    cluster_down c
'

test_done
