# SPDX-License-Identifier: MPL-2.0
# The network of the test hosts: the bridge 10.77.0.0/24 without a route out. The test itself has the
# address 10.77.0.1. The host "dns" answers as name server 1 (10.77.0.251) and 2 (10.77.0.252).
# shellcheck shell=bash

network_up () {
    ip link set lo up && ip link add br0 address 02:00:00:00:00:01 type bridge &&
        ip address add 10.77.0.1/24 dev br0 && ip link set br0 up &&
        touch /run/shared/dns && hosts_up_bare dns && root_on dns '
            ip address add 10.77.0.251/24 dev host0 && ip address add 10.77.0.252/24 dev host0 &&
            dnsmasq --no-resolv --no-hosts --addn-hosts=/shared/dns --local=/#/ --pid-file=/run/dnsmasq.pid'
}

# dns_set NAME [ADDRESS]: sets or removes the record of NAME and NAME.example.com.
dns_set () (
    flock 9 && sed -i "/ $1 /d" /run/shared/dns && { test -z "${2-}" || echo "$2 $1 $1.example.com" >>/run/shared/dns; } &&
        { host_is_off dns || root_on dns 'kill -HUP $(</run/dnsmasq.pid)'; }
) 9>/run/dns.lock
# dns_silence N, dns_restore N: name server N drops all queries, or answers again.
dns_silence () {
    root_on dns nft "table ip server$1 { chain input { type filter hook input priority 0; ip daddr 10.77.0.25$1 drop; }; }"
}
dns_restore () {
    root_on dns nft delete table ip "server$1"
}

host_address () {
    cat "/run/hosts/$1/address"
}
allocate_address () { # HOST
    local n=10
    until mkdir "/run/address-$n" 2>/dev/null; do n=$((n + 1)); done
    echo "10.77.0.$n" >"/run/hosts/$1/address" && dns_set "$(<"/run/hosts/$1/name")" "10.77.0.$n"
}
network_file () { # HOST
    printf '%s\n' '[Match]' Name=host0 '[Network]' "Address=$(host_address "$1")/24" LinkLocalAddressing=no IPv6AcceptRA=no
}
# host_new_address HOST: moves a running host to a new address, and updates DNS.
host_new_address () {
    allocate_address "$1" &&
        network_file "$1" | root_on "$1" 'cat >/etc/systemd/network/10-host0.network && sync -f / && networkctl reload' &&
        wait_until 10 root_on "$1" "ip address show host0 | grep -F $(host_address "$1")/"
}

# host_disconnect HOST, host_connect HOST: the switch drops the host's packets, or forwards them again.
host_disconnect () {
    bridge link set dev "vb-$1" state 0
}
host_connect () {
    bridge link set dev "vb-$1" state 3
}
