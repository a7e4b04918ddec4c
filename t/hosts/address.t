#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="keepalived keeps one public address on a working gateway"
. "$(dirname "$0")/lib.sh"

address=10.77.0.200
tls=(--certificate /shared/tls.pem --key tls.key)
get="curl -fsS --cacert /shared/tls.pem"

holds () { # HOST [ADDRESS]
    test -n "$(root_on "$1" ip -o address show to "${2:-$address}")"
}
serves () {
    ws "$get -m 2 https://files/health"
}
# Sets $holder and $standby.
find_holder () {
    holder=store1 standby=store2
    holds store1 || holder=store2 standby=store1
    holds $holder && ! holds $standby
}
settled () {
    ws "$get -k https://store1/health && $get -k https://store2/health" && find_holder && serves
}
moves () {
    local start=$SECONDS
    wait_until 60 holds "$standby" && wait_until 60 serves && echo "# moved after $((SECONDS - start)) s"
}
refused () { # MESSAGE ADDRESS
    test_must_fail ws dfs-cluster address set office "$2" 2>err && grep "$1" err && ws cmp saved office/cluster.cfg
}
signal_gateway () { # HOST SIGNAL
    root_on "$1" "systemctl kill -s $2 'dfs-gateway@*'"
}

test_expect_success 'a gateway serves port 443 without a capability' '
    hosts_up workstation store1 store2 && dns_set files $address &&
    ws "dfs-cluster init office --hosts workstation && dfs-cluster apply office" && use_cluster /home/me/office &&
    ws "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 99 -subj /CN=files \
        -addext subjectAltName=DNS:files -keyout tls.key -out /shared/tls.pem" &&
    ws dfs-cluster gateway add --host store1 --port 442 "${tls[@]}" office && wait_until 60 ws "$get -k https://store1/health" &&
    root_on store1 "grep \"^CapPrm:.0*\$\" /proc/\$(systemctl show -P MainPID dfs-gateway@g1)/status" &&
    test "$(root_on store1 systemctl is-active dfs-address@g1)" = inactive
'

test_expect_success 'an unsuitable address or host changes nothing' '
    ws cp office/cluster.cfg saved &&
    root_on store2 "ip address add 10.77.0.199/32 dev host0 &&
        nft \"table ip quiet { chain input { type filter hook input priority 0; ip daddr 10.77.0.199 drop; }; }\"" &&
    refused "already in use" 10.77.0.199 && refused "in use by this host" "$(host_address store1)" &&
    refused "not a host address" 10.78.0.200 && refused "not a host address" 10.77.0.255 &&
    root_on store1 mv /usr/sbin/keepalived /root && refused "apt install keepalived" $address &&
    root_on store1 mv /root/keepalived /usr/sbin
'

test_expect_success 'the address coexists with a keepalived that has the same router ID' '
    printf "%s\n" "vrrp_instance own {" "interface host0" "virtual_router_id 200" "virtual_ipaddress {" 10.77.0.201 "}" "}" >shared/own &&
    root_on store1 "cp /shared/own /etc/keepalived/keepalived.conf && systemctl start keepalived" &&
    ws dfs-cluster address set --name files office $address && wait_until 60 serves && wait_until 60 holds store1 10.77.0.201 &&
    root_on store1 "cmp /shared/own /etc/keepalived/keepalived.conf && grep \"router_id 200\" /run/dfs-address-g1/keepalived.conf" &&
    dfs-client login >out && grep "^https://files/#login=" out
'

test_expect_success 'a new gateway joins, and blocked VRRP is reported' '
    root_on store2 "nft \"table ip vrrp { chain i { type filter hook input priority 0; ip protocol 112 drop; };
        chain o { type filter hook output priority 0; ip protocol 112 drop; }; }\"" &&
    test_must_fail ws dfs-cluster gateway add --host store2 "${tls[@]}" office 2>err && grep "2 hosts have the address" err &&
    root_on store2 nft delete table ip vrrp && ws dfs-cluster apply office && wait_until 60 settled
'

test_expect_success 'doctor verifies the certificate of the public URLs' '
    test_must_fail dfs-client doctor >out && grep "https://files: the certificate is untrusted" out &&
    { ws "SSL_CERT_FILE=/shared/tls.pem dfs-client doctor" >out; test "$(grep -c "https://.* ok$" out)" = 6; }
'

test_expect_success 'restarts of both gateways fail no request of a client that never retries' '
    { ws "until test -e /shared/stop; do $get -m 60 -o /dev/null https://files/ 2>&1 && echo ok; sleep 0.05; done" >replies & } &&
    client=$! && test_when_finished "touch shared/stop" && wait_until 60 test -s replies &&
    ws "for g in g1 g2 g1; do dfs-cluster restart office \$g || exit; done" &&
    touch shared/stop && wait $client && ! grep -vx ok replies &&
    root_on store1 "journalctl -u dfs-gateway@g1" >log && ! grep "Failed with result" log
'

# keepalived stands still for four seconds after the gateway has asked it to release the address.
cat >shared/delay <<'EOF'
pid=$(systemctl show -P MainPID "dfs-gateway@*") && systemctl kill -s STOP "dfs-address@*" || exit
systemctl restart "dfs-gateway@*" &
until test -e /etc/dfs/run/g?.leaving; do sleep 0.1; done
sleep 4 && ss -ltnp >/shared/listeners
systemctl kill -s CONT "dfs-address@*" && wait $! && grep ":443 .*pid=$pid," /shared/listeners
EOF
test_expect_success 'a gateway keeps its port until a delayed keepalived has released the address' '
    wait_until 60 settled && root_on $holder sh /shared/delay
'

test_expect_success 'the address leaves a gateway that hangs or dies' '
    wait_until 60 settled && signal_gateway $holder STOP && moves && signal_gateway $holder CONT &&
    wait_until 60 settled && root_on $holder chmod -x /usr/bin/dfs-cluster && signal_gateway $holder KILL && moves &&
    root_on $holder chmod +x /usr/bin/dfs-cluster
'

test_expect_success 'a killed keepalived does not leave the address behind' '
    wait_until 60 settled && root_on $holder "systemctl kill -s KILL dfs-address@\*" && moves && wait_until 60 settled
'

test_expect_success 'the address survives a power cut, and the host takes part again after its boot' '
    host_power_cut $holder && moves && host_boot $holder && wait_until 120 settled &&
    ws dfs-cluster gateway remove office g${holder#store} && moves && ! holds $holder &&
    test_must_fail root_on $holder systemctl is-active dfs-address@g${holder#store}
'

test_expect_success 'the address follows the only gateway to another host' '
    ws dfs-cluster replace --apply --host $holder office g${standby#store} && wait_until 60 holds $holder &&
    ! holds $standby && wait_until 60 serves
'

test_expect_success 'the address can be changed to IPv6, and removed' '
    root_on $holder "ip address add fe80::1/64 dev host0 nodad && ip address add fd77::1/64 dev host0 nodad" &&
    ws dfs-cluster address set office fd77::200 &&
    holds $holder fd77::200 && ! holds $holder && ws grep -x "    web-url = https://files" office/cluster.cfg &&
    ws dfs-cluster address remove office && ! holds $holder fd77::200 &&
    dfs-client login >out && grep "^https://$holder/#login=" out
'

test_done
