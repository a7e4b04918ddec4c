# SPDX-License-Identifier: MPL-2.0
# Runs the searches of the mount. Source this file after mounts.sh and cluster.sh.

export builddir
fuse_prereq
skip_all_without FUSE

# search PROGRAM ARGUMENT…: runs t/mount/PROGRAM.py, with the restrictions in $MODEL_CASE.
search () {
    search_program=$1
    shift
    python3 -B "$srcdir/t/mount/$search_program.py" "$@" ${MODEL_CASE-}
}

# episodes SEED COUNT [CHOICE=VALUE…]: runs t/mount/episodes.py on a new cluster, which keeps running.
# The workers send a heartbeat between two skips of the clocks.
episodes () {
    { test ! -d c || dfs-cluster stop c; } && rm -rf c &&
        cluster_make c --brokers 3 --workers 2 --replicas 2 && silence 5s &&
        sed -i "/^heartbeat/,/^[a-z]/ s/interval = .*/interval = 50ms/" "$DFS_CONFIG" && search episodes "$@"
}

# seeds: prints the seeds of this run. $1 is their number with DFS_LONG.
seeds () {
    seeds_count=${DFS_LONG:+$1}
    seq "$DFS_SEED" $((DFS_SEED + ${DFS_SEEDS:-${seeds_count:-1}} - 1))
}
