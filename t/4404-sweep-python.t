#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="No method of the Python module mistakes a failed request for absence or success"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/sweep/lib.sh"

skip_all_without FSSPEC
# SWEEP_PYTHON names another interpreter. If it has pandas and pyarrow, read_parquet is swept too.
current=${SWEEP_PYTHON:-$srcdir/build-tools/python/bin/python}
test -x "$current" && test_set_prereq CURRENT
export SWEEP_SAMPLE="${SWEEP_SAMPLE:-1}" # The table is long, and many rows share their code.
sweep_current () {
    injected env PYTHONPATH="${SWEEP_PYTHONPATH:-$srcdir/client/python}" "$current" -B "$srcdir/t/sweep/tasks_python.py" "$1"
}

test_expect_success 'a cluster starts' 'sweep_cluster c --workers 1 --replicas 1'
test_expect_success 'each public method of fsspec has a row or a reason' 'sweep python --missing'
test_expect_success 'all methods survive failed requests' 'sweep python --all'
test_expect_success CURRENT 'each public method of a current fsspec has a row or a reason' 'sweep_current --missing'
test_expect_success CURRENT 'all methods of a current fsspec survive failed requests' 'sweep_current --all'

test_expect_success 'the sweep finds the faults of the module of release 4, and none of them now' '
    mkdir old && tar -xf "$srcdir/t/data/release-4-python.tar.xz" -C old && (
        export SWEEP_CASE="timeout:1 timeout:2 timeout:5 timeout:6" SWEEP_TASKS="find glob du isdir mapper.getitems open.update get_file" &&
        sweep python --all && SWEEP_PYTHONPATH=$PWD/old && ! sweep python --all >found &&
        for task in $SWEEP_TASKS; do grep -m 1 -A 2 "^VIOLATION: SWEEP_TASKS=$task " found || exit 1; done
    )
'
test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
