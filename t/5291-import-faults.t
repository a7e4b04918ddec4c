#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-client import finishes although its source throttles, restarts and breaks connections"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/import.sh"
. "$srcdir/t/lib/releases.sh"

scenario () {
    XDG_CACHE_HOME=$PWD/cache PYTHONPATH=$srcdir/t/sweep python3 -B "$srcdir/t/s3/import_faults.py" "$s3" "$1"
}

test_expect_success 'random faults and interruptions lose nothing, and repeat little' 'scenario search'

test_expect_success OLD 'the search finds the faulty retries of release 4' '
    (export DFS_SEED=1000 DFS_SEEDS=1 && ! release 4 scenario search) >found 2>&1 && cat found &&
    grep -E "AssertionError.*(does not resume|ignores Retry-After)" found
'

test_expect_success 'a resumed run repeats failures, finds new versions, and names what it omits' 'scenario checkpoint'
test_expect_success 'a checkpoint outlasts a wrong secret, an expired token and an outage' 'scenario failed_attempts'
test_expect_success 'a checkpoint grows beyond its first blocks' 'scenario large_checkpoint'

test_expect_success 'an import works without a place for its checkpoint' '
    (export XDG_CACHE_HOME=/dev/null && imports 0 "$mock/homeless") && grep "without a checkpoint" err
'

test_expect_success 'a download never joins two objects' 'scenario replaced'
test_expect_success 'a long Retry-After is announced, and a signal ends the wait' 'scenario signals'
test_expect_success 'the import does not wait for a web server without S3' 'scenario wrong_address'
test_expect_success LONG 'a dead source stops the import at one object' 'scenario dead_source'
test_expect_success LONG 'an unreadable object and a stalled connection do not stop it' 'scenario dead_object'
test_expect_success 'damaged data from Amazon is refused despite SSE-S3' 'scenario amazon'
test_expect_success 'Ceph may refuse the request for a website, but not that for locks' 'scenario ceph'
test_expect_success 'Garage has no document for missing CORS rules' 'scenario garage'
test_expect_success 'objects from R2 keep their encoding' 'scenario r2'

test_expect_success 'the cluster stops' 'kill "$mock_pid" && cluster_down c'

test_done
