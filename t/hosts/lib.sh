# SPDX-License-Identifier: MPL-2.0
# Test hosts with a real systemd, sshd and DNS. A test in t/hosts sources this file instead of
# cluster.sh. doc/testing.md lists the functions.
# shellcheck shell=bash

srcdir=$(cd "${srcdir:-$(dirname "$0")/../..}" && pwd)
export srcdir builddir=${builddir:-$srcdir/build}
if test "$(id -u)" -ne 0; then
    echo "1..0 # SKIP the test hosts need root"
    exit 0
fi
test -n "${HOSTS_BASE-}" || exec "$srcdir/t/hosts/lib/isolate" bash "$0" "$@"

. "$srcdir/t/lib/cluster.sh"
. "$srcdir/t/hosts/lib/network.sh"
. "$srcdir/t/hosts/lib/machines.sh"
. "$srcdir/t/hosts/lib/software.sh"
. "$srcdir/t/hosts/lib/writer.sh"

# on HOST COMMAND…: runs a command as the account "me", which has ssh keys and sudo. A single
# argument is bash code. root_on uses root, and other_on uses the unprivileged account "other".
on () {
    "$srcdir/t/hosts/lib/enter" me "$@"
}
root_on () {
    "$srcdir/t/hosts/lib/enter" root "$@"
}
other_on () {
    "$srcdir/t/hosts/lib/enter" other "$@"
}
# ws COMMAND…: runs a command on the workstation.
ws () {
    on workstation "$@"
}

# each FUNCTION HOST…: calls the function for all hosts in parallel, and fails if any call fails.
each () {
    local host job jobs=() status=0
    for host in "${@:2}"; do
        "$1" "$host" &
        jobs+=($!)
    done
    for job in "${jobs[@]}"; do
        wait "$job" || status=1
    done
    return $status
}

# hosts_up HOST…: creates and boots new hosts, and installs dfs on them.
hosts_up () {
    hosts_up_bare "$@" && each host_install "$@"
}
hosts_up_bare () {
    local host
    for host; do
        host_create "$host" || return
    done
    each host_boot "$@"
}

# office_up [INIT OPTION…]: starts the workstation, store1 to store3, and the cluster ~/office on them.
office_up () {
    hosts_up workstation store1 store2 store3 && office_create "$@"
}
office_create () {
    ws dfs-cluster init /home/me/office --hosts store1,store2,store3 "$@" &&
        ws dfs-cluster apply /home/me/office && use_cluster /home/me/office && wait_until 60 healthy
}
# use_cluster DIR [HOST]: makes DIR the cluster of the later commands of the account "me".
use_cluster () {
    on "${2:-workstation}" "dfs-cluster env $1 >~/.environment && sync -f ~"
}
# The functions of cluster.sh, such as who_leads and worker_is, thus run on the workstation.
dfs-client () {
    ws dfs-client "$@"
}
healthy () {
    health_is ok
}

# kill_mount HOST DIR: kills all processes of a permanent mount. They are stopped first, or one would replace the other.
kill_mount () {
    root_on "$1" bash -c 'pids=$(for pid in $(pgrep -f "^[^ ]*mount.dfs "); do ! grep -qzxF "$0" /proc/$pid/cmdline || echo $pid; done) &&
        kill -STOP $pids && kill -KILL $pids' "$2"
}

verifier="ws timeout 20 dfs-client"
diagnose_more () {
    local host
    for host in $(hosts_running); do
        test "$host" != dns || continue
        echo "--- $host"
        root_on "$host" 'timeout 10 systemctl --failed --no-legend
            journalctl -q --no-hostname -n 15 -u "dfs*" -u "*.mount"'
    done
    test ! -s /run/shared/writer/errors || { echo "--- writer" && tail -n 5 /run/shared/writer/errors; }
}
case_failed () {
    test -n "${DFS_HOSTS_PAUSE-}" || return 0
    echo "# paused; enter a host with: $srcdir/t/hosts/lib/enter --test $HOSTS_PID root HOST COMMAND" >&5
    echo "# end the test with: kill $HOSTS_PID" >&5
    sleep infinity
}

{ mkdir -m 1777 /run/shared && ln -s /run/shared shared && software_prepare && machines_prepare && network_up; } ||
    error "cannot set up the test hosts"
