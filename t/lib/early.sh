# SPDX-License-Identifier: MPL-2.0
# Helpers that keep a change with an early reply off all disks. The cluster is ./c, and has three
# brokers. Source this file after mounts.sh and cluster.sh.

# Starts the nodes that do not run. Their journals obey the file ./fault (t/lib/baddisk.c).
early_start () { # [NODE…]
    LD_PRELOAD=$builddir/t/lib/baddisk.so \
        BADDISK=/journal/ BADDISK_SAYS=$PWD/fault BADDISK_NO_URING=1 dfs-cluster start "$PWD/c" "$@"
}

# unsynced DIR [CODE [NEXT]]: blocks all journal writes, creates DIR on a mount, and runs CODE. NEXT
# follows in the job $early_job, which creates ./finished at its end. Removing ./fault ends the block.
# The leader may always commit first, for example on a busy machine, so this waits until it does not.
unsynced () {
    wait_until 120 early_attempt "$@"
}
early_attempt () {
    rm -f replied finished && sync "${1%/*}" && echo "write hang" >fault || return 1
    { mkdir "$1" && eval "${2-}" && : >replied && eval "${3-}" && : >finished; } &
    early_job=$!
    wait_at_most 3 test -e replied && return
    rm fault
    wait $early_job
    rm -rf "$1"
    return 1
}

kill_brokers () { # NAME…
    early_pids=$(for broker; do cluster_pid c "$broker"; done) && kill -9 $early_pids &&
        for pid in $early_pids; do wait_until 60 eval "! kill -0 $pid" || return 1; done
}

# lose_change DIR [CODE]: makes the changes of `unsynced`, and lets all brokers forget them.
lose_change () {
    unsynced "$@" && wait $early_job && kill_brokers b1 b2 b3 && rm fault && early_start b1 b2 b3
}
