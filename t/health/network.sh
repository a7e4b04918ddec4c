# SPDX-License-Identifier: MPL-2.0
# Provides the fixtures and faults for the conditions about the network.

# rack BROKERS WORKERS [INIT OPTION…]: starts a cluster on the hosts in two lists, such as 1,2,3. b1 leads.
rack () {
    rack_brokers=$(echo "$1" | sed 's/[0-9]/10.88.0.&/g') rack_workers=$(echo "$2" | sed 's/[0-9]/10.88.0.&/g')
    shift 2
    network 5 && configure --base-port 9000 --service-directory none --gateways-on 10.88.0.100 \
        --brokers-on "$rack_brokers" --workers-on "$rack_workers" "$@" &&
        dfs-cluster mark "$PWD/c" && launch && wait_until 10 b1_leads
}
b1_leads () {
    test "$(who_leads)" = b1 || { dfs-client admin brokers transfer b1 && false; }
}

# firewall add|del HOST PORTS [SELECTOR…]: drops the packets that a host sends from a port or range.
firewall () {
    firewall_verb=$1 firewall_host=$2
    shift 2
    host_run "$firewall_host" ip rule "$firewall_verb" pref 1 ipproto tcp sport "$@" blackhole
}

# port_speed HOST RATE, port_mtu HOST BYTES: configures the host's port on the switch.
port_speed () {
    host_run sw tc qdisc replace dev "p$1" root tbf rate "$2" burst 64kb latency 10ms &&
        host_run "$1" tc qdisc replace dev eth0 root tbf rate "$2" burst 64kb latency 10ms
}
port_mtu () {
    host_run sw ip link set "p$1" mtu "$2"
}

# saturate HOST OTHER CONNECTIONS: fills the path between two hosts until stop_floods.
saturate () {
    flood "$1" listen "10.88.0.$1" "$3" && wait_until 10 grep ready listen.out && flood "$2" connect "10.88.0.$1" "$3"
}
flood () {
    ip netns exec "$hosts_prefix-$1" python3 "$srcdir/t/lib/flood.py" "$2" "$3" "$4" >"$2.out" 2>&1 &
    floods="$floods $!"
}
stop_floods () {
    for flood_pid in $floods; do end_job "$flood_pid"; done
    floods=
}
floods=
cleanup stop_floods

# only SUMMARY: the check names exactly these conditions and objects.
only () {
    dfs-client status --check >check.out
    cat check.out && test "$(grep -oE '[A-Z]+_[A-Z_]+( \([^)]*\))?' check.out | paste -sd ' ')" = "$1"
}

# start_clone: runs a copy of w1 on host 5.
start_clone () {
    dfs-cluster stop "$PWD/c" w1 && mkdir -p clone/data && cp -a c/cluster.cfg c/keys clone && cp -a c/data/w1 clone/data &&
        dfs-cluster start "$PWD/c" w1 || return 1
    ip netns exec "$hosts_prefix-5" dfs-worker --config "$PWD/clone/cluster.cfg" --node w1 2>clone.log &
    clone_pid=$!
}
stop_clone () {
    test -z "$clone_pid" || { kill "$clone_pid" && wait "$clone_pid"; }
    clone_pid=
}
clone_pid=
cleanup stop_clone
