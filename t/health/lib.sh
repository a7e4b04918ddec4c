# SPDX-License-Identifier: MPL-2.0
# The fixtures and helpers that all rows of table.sh can use. The observed cluster is ./c.

# cluster [INIT OPTION…]: starts a cluster, by default with one broker, three workers and two replicas.
cluster () {
    configure "$@" && launch
}

# configure [INIT OPTION…]: creates the cluster with the gateway g1 and an alarm command.
configure () {
    cluster_make c --gateways 1 "$@" >init.out && { test -z "$HEALTH_BUSY" || patient; } &&
        printf 'cd "%s" && printenv DFS_ALARM_BODY >alarm.txt; cat >alarm.$$ && mv alarm.$$ alarm.json\n' "$PWD" >record-alarm &&
        printf "\nalarm\n    command = \"sh '%s'\"\n    delay = 1s\n" "$PWD/record-alarm" >>"$DFS_CONFIG"
}

# launch: starts the nodes that do not run yet, and stores ./file as /file.
launch () {
    dfs-cluster start "$PWD/c" && random_file file 1500000 1 && dfs-client put file /file
}

# network N: creates the hosts 10.88.0.1 to 10.88.0.N of t/lib/hosts.sh, and connects the test itself
# as 10.88.0.100. The hosts share the directory ./c.
network () {
    hosts_up "$1" && ip link add eth0 type veth peer name p100 netns "$hosts_prefix-sw" &&
        ip -n "$hosts_prefix-sw" link set p100 master br0 up && ip addr add 10.88.0.100/24 dev eth0 &&
        ip link set eth0 up && hosts_site "$1"
}

# block_port PORT, unblock_port PORT: drops all packets to a port or range in the row's network namespace.
# The rule for local addresses has to move behind the new one.
block_port () {
    test -n "$MOUNTS_READY" && { test -z "$(ip rule list pref 0)" || { ip rule add pref 9 lookup local && ip rule del pref 0; }; } &&
        ip rule add pref 1 dport "$1" blackhole
}
unblock_port () {
    ip rule del pref 1 dport "$1" blackhole
}

# preload LIBRARY COMMAND…: runs a command or function with t/lib/LIBRARY.c, such as baddisk.
preload () (
    export LD_PRELOAD="$builddir/t/lib/$1.so"
    shift
    "$@"
)

# Lists the commands in the remedy that status has printed.
printed_commands () {
    grep -oE "(^|[ (])'[^']+ [^']+'" remedy | sed "s/^[ (]*'//; s/'\$//"
}

# printed [TEXT [WORD=VALUE…]]: runs the first of these commands that contains TEXT. It replaces the
# placeholder DIR with the cluster directory, and each WORD with its VALUE.
printed () {
    printed_command=$(printed_commands | grep -m 1 -F -e "${1-}") || {
        echo "the remedy has no command with '${1-}': $(cat remedy)" >&2
        return 1
    }
    test $# -eq 0 || shift
    for printed_word in "$@" DIR=c; do
        printed_command=$(printf '%s\n' "$printed_command" | sed "s|\b${printed_word%%=*}\b|${printed_word#*=}|g")
    done
    : >remedy.used && eval "$printed_command"
}
