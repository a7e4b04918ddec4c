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
    cluster_up a --workers 1 --replicas 1 --master-key && cluster_up b --workers 1 --replicas 1 --master-key
'
test_expect_success "seed $seed: the files arrive between the stages" "round_trip $seed staged"
test_expect_success "seed $((seed + 1)): the files exist before their protection" "round_trip $((seed + 1)) files-first"
test_expect_success 'the check finds a private flag that was dropped' '
    test_expect_code 1 round_trip 0 planted 2>err && grep "AssertionError: more open" err
'
test_expect_success 'the clusters stop cleanly' 'cluster_down a && cluster_down b'

test_done
