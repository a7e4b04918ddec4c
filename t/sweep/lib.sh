# SPDX-License-Identifier: MPL-2.0
# Runs the failure sweep from a shell test. Source this file after cluster.sh.

DFS_SWEEP_PLAN=$PWD/sweep-plan DFS_LIBRARY=$builddir/client/.libs/libdfs.so.0
export DFS_SWEEP_PLAN DFS_LIBRARY builddir
truncate -s 4096 "$DFS_SWEEP_PLAN" && chmod a+rw "$DFS_SWEEP_PLAN"
sweep_sanitizer=$(ldd "$DFS_LIBRARY" | sed -n 's/.*=> \(.*libasan[^ ]*\).*/\1/p')

# injected COMMAND…: runs a command or function whose processes obey the sweep's plan. Brokers and workers ignore it.
injected () {
    LD_PRELOAD="$sweep_sanitizer $builddir/t/sweep/inject.so" ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0 "$@"
}

# sweep_cluster NAME [init options]: starts a cluster with two ordinary users. The tasks run as anna.
# $sweep_policy is an optional line for the section policy.
sweep_cluster () {
    cluster_make "$@" --master-key && patient && sed -i "s/^policy$/&${sweep_policy:+\\n    $sweep_policy}/" "$DFS_CONFIG" &&
        injected dfs-cluster start "$PWD/$1" &&
        dfs-client admin user add anna --here --write / && dfs-client admin user add ben --here --write /
}

# sweep TABLE [TASK]: sweeps one task of t/sweep/tasks_TABLE.py, or lists the tasks.
sweep () {
    injected env PYTHONPATH="${SWEEP_PYTHONPATH:-$srcdir/client/python}" /usr/bin/python3 -B "$srcdir/t/sweep/tasks_$1.py" ${2:+"$2"}
}

# sweep_cases PREREQUISITES TABLE: runs one test case for each task of the table.
sweep_cases () {
    sweep_tasks=
    test_expect_success "$1" "the table $2 has tasks" "sweep_tasks=\$(sweep $2) && test -n \"\$sweep_tasks\${SWEEP_TASKS-}\""
    for sweep_task in $sweep_tasks; do
        test_expect_success "$2: $sweep_task survives failed requests" "sweep $2 $sweep_task"
    done
}
