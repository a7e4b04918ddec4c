# SPDX-License-Identifier: MPL-2.0
# Gives the nodes of the cluster c their own clocks. Source this file after cluster.sh.

year=$((365 * 86400))

# set_clock SECONDS NODE…: puts the clocks of the nodes that far ahead, or at most a year behind.
set_clock () {
    for clock_node in "${@:2}"; do
        truncate -s $((year + $1)) "clock-$clock_node" || return 1
    done
}
# boot NODE…: restarts the nodes together, each with its own clock.
boot () (
    dfs-cluster stop c "$@" || exit 1
    export LD_PRELOAD=$builddir/t/lib/otherclock.so OTHERCLOCK=-$year
    starts=
    for node; do
        OTHERCLOCK_FILE=$PWD/clock-$node dfs-cluster start c "$node" &
        starts="$starts $!"
    done
    for start in $starts; do wait "$start" || exit 1; done
)
# dates_are SECONDS: an upload works, and the cluster dates it that far ahead.
dates_are () {
    dates_from=$(date +%s) && head -c 200000 /dev/urandom | tee dated | dfs-client put -q - /dated &&
        dfs-client stat --json /dated >dated.json && dates_time=$(($(date -d "$(json mtime dated.json)" +%s) - $1)) &&
        test "$dates_time" -ge $((dates_from - 5)) && test "$dates_time" -le $(($(date +%s) + 5))
}
# no_trace: the cluster behaves as if its clocks had always been right.
no_trace () {
    wait_until 60 health_is ok && wait_until 60 dates_are 0 &&
        dfs-client cat --at "@$(date +%s)" /dated | cmp - dated &&
        dfs-client key add --expires 30d "key$((++clock_keys))" && wait_until 60 health_is ok
}
status_has () {
    dfs-client status >status.text
    grep "$1" status.text
}
