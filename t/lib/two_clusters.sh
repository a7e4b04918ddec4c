# SPDX-License-Identifier: MPL-2.0
# Two clusters on one machine: "away", and "home", whose commands are typed here. Sourced after
# cluster.sh.

# Commands of the cluster "away".
away () {
    DFS_CONFIG=$PWD/away/cluster.cfg "$@"
}
# Where "away" listens, also after a restart: below the ports that the kernel picks, and where no other
# test does that runs now. A slot has 100 ports, because gateways begin at the base port plus 80.
away_slot=$$
until ln -s $$ "${TMPDIR:-/tmp}/dfs-ports-$((away_slot % 120))" 2>/dev/null || test $away_slot -gt $(($$ + 120)); do
    away_slot=$((away_slot + 1))
done
away_port=$((20000 + away_slot % 120 * 100))
away_free () {
    rm -f "${TMPDIR:-/tmp}/dfs-ports-$((away_slot % 120))"
}
cleanup away_free
# Prints the tree DIR: types, modes, times, sizes, names and targets.
names () { # DIR
    dfs-client ls -lR --json "$1" >list.json && json "" list.json type mode mtime size path target
}
# Both have the same tree DIR.
same_names () { # DIR
    names "$1" >here && away names "$1" >there && diff there here
}
# Starts a dfs-link of "home" and sets $link to its pid.
link_up () {
    dfs-link --config "$PWD/home/cluster.cfg" --node l1 2>>home/logs/l1.log &
    link=$!
}
# The same of "away", and $back.
back_up () {
    dfs-link --config "$PWD/away/cluster.cfg" --node l1 2>>away/logs/l1.log &
    back=$!
}
