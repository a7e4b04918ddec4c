#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A cluster whose log time release 4 has pushed ahead is reported, and finds its way back"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/clocks.sh"
skip_all_without OLD

test_expect_success 'release 4 creates a cluster' '
    export DFS_CONFIG=$PWD/c/cluster.cfg && release 4 cluster_up c --workers 1 --replicas 1 && wait_until 60 dates_are 0
'

# A worker of release 4 never lowers its estimate of the log time.
test_expect_success 'a worker that refuses all chunks is reported, and the client shows its reason' '
    set_clock 3600 b1 && boot b1 && wait_until 60 worker_is w1 up && set_clock 0 b1 && boot b1 &&
    wait_until 60 worker_is w1 up && head -c 200000 /dev/urandom >refused &&
    test_must_fail dfs-client put --timeout 10 refused /refused 2>err && cat err &&
    grep "w1 refused a chunk: the upload grant has expired" err && status_has "w1 refuses all chunks"
'

test_expect_success 'log time that is a year ahead is reported, and uploads work' '
    set_clock $year b1 w1 && release 4 boot b1 w1 && wait_until 60 dates_are $year &&
    set_clock 0 b1 w1 && boot b1 w1 && wait_until 60 status_has "time of the metadata log" &&
    dfs-client put refused /refused
'

test_expect_success 'the upgrade brings it back' '
    dfs-client admin upgrade && no_trace && cluster_down c
'

test_done
