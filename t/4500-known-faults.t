#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Known faults of one disk or clock do not harm the cluster"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/faults/lib.sh"

test_expect_success 'a template cluster is created' make_template
test_expect_success 'the cluster recovers from each known fault' '{ known_faults && carried_faults | head -n 1; } | all_cases_pass 4'

test_done
