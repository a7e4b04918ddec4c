#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="status and analyze report all damaged chunks and files, however many there are"
. "${srcdir:-.}/t/lib/cluster.sh"

# More than the leader keeps as repair jobs, or passes to a listing of lost files.
files=4500
test -z "${DFS_LONG-}" || files=70000

status_has () {
    dfs-client status --json >status.json
    test "$(json "$1" status.json)" = "$2"
}

test_expect_success 'a cluster has many small files' '
    cluster_up c --workers 2 --replicas 2 --inline-max 0 &&
    mkdir -p in/chunks &&
    head -c $((files * 100)) /dev/urandom | split -a 5 -b 100 - in/chunks/ &&
    : >in/empty && dfs-client put -q -r in /in
'

test_expect_success 'with one worker down, every chunk is under-replicated' '
    dfs-cluster kill "$PWD/c" w2 KILL && wait_until 30 worker_is w2 dead &&
    status_has chunks_under_replicated $files && status_has chunks_lost 0 &&
    wait_until 30 status_says "2 replicas are required for $files chunks"
'

test_expect_success 'with both down, every chunk is lost, also during the restart wait' '
    dfs-cluster stop "$PWD/c" w1 && wait_until 30 worker_is w1 dead &&
    status_has chunks_lost $files && wait_until 60 status_has files_lost $files
'

test_expect_success 'analyze names these files, and no file with a live replica' '
    dfs-cluster add-worker "$PWD/c" w3 && dfs-cluster add-worker "$PWD/c" w4 &&
    wait_until 30 worker_is w3 up && wait_until 30 worker_is w4 up &&
    random_file new 100000 new && dfs-client put new /in/chunks/aaaab-intact &&
    dfs-client analyze --json >analysis.json &&
    json lost_files.$((files - 1)).path analysis.json && ! json lost_files.$files.path analysis.json &&
    test "$(json lost_files.2.path analysis.json)" = /in/chunks/aaaac
'

test_expect_success 'the counts return to zero with the workers' '
    dfs-cluster start "$PWD/c" w1 w2 && wait_until 60 status_has chunks_under_replicated 0 &&
    status_has chunks_lost 0 && cluster_down c
'

test_done
