#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Random settings survive an interrupted import, which never gives more access than the original"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/sweep/lib.sh"

round_trip () {
    injected env PYTHONPATH="$srcdir/t/sweep" python3 -B "$srcdir/t/settings/round_trip.py" "$@"
}
# The script derives user IDs from ten times the seed, and the planted fault uses the names of seed 0.
seed=$(((DFS_SEED + 99999999) % 100000000 + 1))

test_expect_success 'two clusters start' '
    cluster_up a --workers 1 --replicas 1 --master-key && cluster_make b --workers 1 --replicas 1 --master-key &&
    printf "objects\n    max-compliance-lock = 30d\n    lifecycle-day = 1h\n" >>b/cluster.cfg && patient && dfs-cluster start "$PWD/b"
'
test_expect_success "seed $seed: the files arrive between the stages" "round_trip $seed staged"
test_expect_success "seed $((seed + 1)): the files exist before their protection" "round_trip $((seed + 1)) files-first"
test_expect_success 'the check finds a private flag that was dropped' '
    test_expect_code 1 round_trip 0 planted 2>err && grep "AssertionError: more open" err
'
test_expect_success 'settings that need the old cluster.cfg are named, and do not withhold access' '
    export DFS_CONFIG=$PWD/a/cluster.cfg && dfs-client mkdir /safe && dfs-client admin user add --here eve && dfs-client share /safe eve &&
    dfs-client bucket set --object-lock --retention compliance --for 40d /safe && echo 1 | dfs-client put - /safe/file &&
    dfs-client version lock --legal-hold on /safe/file && dfs-client bucket rule add --expire-after 90 /safe old &&
    "$builddir/t/lib/events" register app 0 && "$builddir/t/lib/events" rule /safe app &&
    dfs-client admin settings export --secrets --entries a.entries a.json &&
    DFS_CONFIG=$PWD/b/cluster.cfg && dfs-client mkdir /safe && echo 1 | dfs-client put - /safe/file &&
    test_expect_code 1 dfs-client admin settings import --entries a.entries a.json 2>err && cat err &&
    grep "not imported: /safe: .*max-compliance-lock" err && grep "/safe/file: not imported: .*max-compliance-lock" err &&
    grep "not imported: /safe: .*no webhook app" err && grep "/safe: not imported: the lifecycle rules" err &&
    dfs-client share --who /safe | grep eve && dfs-client version list --json /safe/file | grep "legal_hold.: true"
'
test_expect_success 'the clusters stop cleanly' 'cluster_down a && cluster_down b'

test_done
