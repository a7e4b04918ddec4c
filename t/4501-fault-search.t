#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A seeded search finds no fault of one disk or clock that harms the cluster"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/faults/lib.sh"
. "$srcdir/t/lib/releases.sh"

export FAULT_TIMED=1
count=${DFS_SEEDS:-1000} jobs=${FAULT_JOBS:-$((4 * $(nproc)))}

test_expect_success 'a template cluster is created' make_template

if test -n "${FAULT_CASE-}"; then
    test_expect_success 'the cluster recovers from the given fault' 'echo "$FAULT_CASE" | all_cases_pass 1'
    test_done
fi

test_expect_success 'the cluster recovers from each known fault in time' '{ known_faults && carried_faults; } | all_cases_pass "$jobs"'

test_expect_success OLD 'the search finds each of these faults in release 4, but accepts a harmless one' '
    mkdir old && (
        cd old && release 4 make_template &&
        echo "fault=delete role=follower state=stopped file=lock" | release 4 all_cases_pass 1 &&
        known_faults | test_expect_code 123 release 4 run_cases "$jobs" && cat results &&
        test "$(grep -c "^violation: " results)" = "$(known_faults | wc -l)"
    )
'

test_expect_success "the cluster recovers from $count random faults" '
    seq -f seed=%.0f "$DFS_SEED" $((DFS_SEED + count - 1)) | all_cases_pass "$jobs"
'

test_done
