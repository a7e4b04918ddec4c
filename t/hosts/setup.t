#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-cluster sets up three servers under systemd, and changes them while a client writes"
. "${srcdir:-.}/t/hosts/lib.sh"

# processes: prints the name and process of each node.
processes () {
    ws "dfs-cluster status --json office | jq -r '.nodes[] | \"\(.name) \(.pid)\"'"
}

# restarted: prints the nodes whose processes differ from those in the file "before".
restarted () {
    processes | { grep -vxFf before || true; } | cut -d " " -f 1 | xargs
}

all_current () {
    ws "dfs-cluster status --json office | jq -e '.nodes |
        all(.state == \"running\" and .systemd and (.needs_reload or .needs_restart or .config_differs | not))'"
}

# certificate NAME: creates NAME.pem and NAME.key for store1 on the workstation.
certificate () {
    ws openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=store1 \
        -addext subjectAltName=DNS:store1 -keyout "$1.key" -out "$1.pem"
}

serves () {
    ws curl -fsS --cacert "$1.pem" https://store1:9081/health
}

# refused TEXT: "apply" fails with this message.
refused () {
    test_must_fail ws dfs-cluster apply office 2>err && cat err && grep -q "$1" err
}

# firewall HOST: admits only ssh and the rules on standard input.
firewall () {
    { echo "flush ruleset; table inet filter { chain input { type filter hook input priority 0; policy drop
        ct state established,related accept; iif lo accept; tcp dport 22 accept" && cat && printf "}\n}\n"; } |
        root_on "$1" "cat >/etc/nftables.conf && systemctl -q enable nftables && nft -f /etc/nftables.conf && sync -f /"
}

# interrupt TEXT COMMAND…: kills "dfs-cluster COMMAND" as soon as it prints TEXT.
interrupt () {
    ws "rm -f progress && mkfifo progress && { dfs-cluster ${*:2} >progress & } &&
        { grep -q '$1' && kill -KILL \$!; } <progress"
}

test_expect_success 'init gives every host the same ports, and prints the firewall rule' '
    hosts_up workstation store1 store2 store3 &&
    ws dfs-cluster init office --hosts store1,store2,store3 --encrypt >out && grep dport out >rules &&
    grep -qF "tcp dport { 9000-9004, 9010, 9080-9081, 20000-20999 } accept" rules &&
    for host in store1 store2 store3; do firewall $host <rules || return 1; done
'

test_expect_success 'a closed port, a busy port, a missing sudo right and a wrong clock are all reported' '
    sed "s/, 20000-20999//" rules | firewall store1 &&
    root_on store2 systemd-run -q -u squatter python3 -m http.server 9002 && wait_until 30 ws curl -so /dev/null store2:9002 &&
    root_on store3 "echo \"me ALL=(ALL) PASSWD: ALL\" >/etc/sudoers.d/zz" &&
    cp "$builddir/t/lib/otherclock.so" shared && root_on store1 "cd /usr/bin && mv dfs-cluster dfs-cluster.real &&
        echo \"OTHERCLOCK=3600 LD_PRELOAD=/shared/otherclock.so exec dfs-cluster.real \\\$*\" >dfs-cluster && chmod +x dfs-cluster" &&
    refused "cannot reach port 20999 of store1" && grep "store2: b2 cannot use port 9002" err &&
    grep "store3: .*me cannot use sudo" err && grep "store1: its clock is .* ahead" err &&
    firewall store1 <rules && root_on store1 mv /usr/bin/dfs-cluster.real /usr/bin/dfs-cluster && root_on store2 systemctl stop squatter &&
    root_on store3 rm /etc/sudoers.d/zz
'

test_expect_success 'a name that only ssh knows, an unmounted disk and another version are reported' '
    ws "cp office/cluster.cfg saved && printf \"Host third\nHostName store3\n\" >>.ssh/config &&
        sed -i -e \"s/host = store3/host = third/\" -e \"s|data/w1|/mnt/disk/w1|\" office/cluster.cfg" &&
    root_on store2 mv /usr/bin/dfs-cluster /root &&
    refused "third.*add the name to DNS" && grep "store1: /mnt/disk/w1 would be on the system disk" err &&
    grep "store2: dfs is missing" err &&
    root_on store2 mv /root/dfs-cluster /usr/bin && ws cp saved office/cluster.cfg
'

test_expect_success 'neither the refused runs nor --dry-run have changed a host' '
    ws dfs-cluster apply --dry-run office >out && test "$(grep -c "would start" out)" = 6 &&
    for host in store1 store2 store3; do root_on $host "test ! -e /var/lib/dfs/cluster.cfg -a ! -e /etc/dfs" || return 1; done
'

test_expect_success 'apply completes an interrupted run, and a third run changes nothing' '
    interrupt "broker b3: serving" apply office && ws dfs-cluster apply office && use_cluster /home/me/office &&
    wait_until 60 healthy && all_current && writer_start && processes >before &&
    test "$(on store2 ps -o user= -C dfs-broker,dfs-worker | xargs)" = "dfs dfs" &&
    ws dfs-cluster apply office >out && grep "no node needs" out && test -z "$(restarted)"
'

test_expect_success 'one command adds a gateway with TLS, which sees no secret of another node' '
    certificate first && certificate second &&
    test_must_fail ws dfs-cluster gateway add --certificate first.pem --key second.key office &&
    ws dfs-cluster gateway add --dry-run --certificate first.pem --key first.key office && ws cmp saved office/cluster.cfg &&
    interrupt copying gateway add --certificate first.pem --key first.key office &&
    ws dfs-cluster gateway add --certificate first.pem --key first.key office && wait_until 30 serves first &&
    test "$(restarted)" = g1 && dfs-client login | grep "^https://store1:9081" &&
    test "$(ws curl -so /dev/null -w "%{http_code}" --cacert first.pem https://store1:9080/)" = 403 &&
    root_on store1 "ls /proc/\$(systemctl show -P MainPID dfs-gateway@g1)/root/var/lib/dfs/keys" >keys &&
    test "$(grep "secret\|hmac\|master" keys | xargs)" = "tls-g1_secret user-gateway_secret"
'

test_expect_success 'the same command renews the certificate without a restart' '
    processes >before && ws dfs-cluster gateway add --certificate second.pem --key second.key office &&
    serves second && test_must_fail serves first && test -z "$(restarted)"
'

test_expect_success 'a setting that can be reloaded restarts nothing' '
    ws "printf \"cache\n    size = 48MiB\n\" >>office/cluster.cfg" && ws dfs-cluster apply office >out && cat out &&
    grep -x -- "- cache/size = 32MiB" out && grep -x "+ cache/size = 48MiB" out && test -z "$(restarted)" &&
    test "$(ws dfs-cluster logs office | grep -c "reloaded.* cache=50331648")" = 3
'

test_expect_success 'a new disk restarts only its worker, which status names after a deployment' '
    host_add_disk store2 /mnt/disk && ws "sed -i \"s|data/w2|data/w2, /mnt/disk/50% of dfs/w2|\" office/cluster.cfg" &&
    ws dfs-cluster deploy office && ws dfs-cluster status office >out &&
    test "$(grep "needs a restart" out | cut -d " " -f 2)" = w2 &&
    ws dfs-cluster apply office && test "$(restarted)" = w2 && all_current &&
    test "$(root_on store2 find /mnt/disk -type f -user dfs | wc -l)" -gt 1
'

test_expect_success 'the leader gets another port while the cluster serves' '
    wait_until 60 leads_when_asked b3 &&
    sed "s/9000-9004/9000-9009/" rules | firewall store3 && processes >before &&
    ws "sed -i \"/^    b3/,/port/ s/9000/9005/\" office/cluster.cfg" && ws dfs-cluster apply office &&
    test "$(restarted)" = b3 && dfs-client status | grep "^b3 .* store3:9005" && all_current
'

test_expect_success 'a worker cannot be moved to another machine by an edit' '
    ws "cp office/cluster.cfg saved && sed -i -e \"/^    w3/,/stream/ { s/store3/store1/; s/9010/9011/; /stream/d }\" office/cluster.cfg" &&
    test_expect_code 2 ws dfs-cluster apply --skip-checks office 2>err && grep "its data is on store3" err &&
    ws cp saved office/cluster.cfg && all_current
'

test_expect_success 'a rolling restart continues after kill -9 has left a node stopped' '
    processes >before && ws dfs-cluster restart --rolling --dry-run office && test -z "$(restarted)" &&
    interrupt "w2: stopped" restart --rolling office && ws dfs-cluster stop office w2 &&
    ws dfs-cluster restart --rolling office && test "$(restarted)" = "b1 b2 b3 w1 w2 w3 g1" && all_current
'

test_expect_success 'apply returns a node that root has started by hand to its unit' '
    root_on store3 "systemctl disable --now dfs-broker@b3 && chown -R root /var/lib/dfs/*/*b3* &&
        systemd-run -q -p Type=notify dfs-broker --config /etc/dfs/cluster.cfg --node b3" &&
    test_must_fail all_current && ws dfs-cluster apply office && all_current && writer_check && writer_no_errors
'

test_expect_success 'a node cannot change cluster.cfg, on which root acts' '
    in_unit="nsenter -m -t \$(systemctl show -P MainPID dfs-worker@w1) runuser -u dfs --" &&
    root_on store1 "$in_unit touch /var/lib/dfs/run" && test_must_fail root_on store1 "$in_unit touch /var/lib/dfs/cluster.cfg"
'

test_expect_success 'all nodes return after a deployment and a power cut of all servers' '
    writer_start && ws dfs-cluster deploy office && each host_power_cut store1 store2 store3 &&
    each host_boot store1 store2 store3 && wait_until 120 healthy && wait_until 60 all_current &&
    wait_until 30 serves second && writer_progress && writer_check
'

test_expect_success 'a host that was down during a change receives it later' '
    host_power_off store3 && ws sed -i s/48MiB/40MiB/ office/cluster.cfg && refused "store3: ssh failed" &&
    test_expect_code 1 ws dfs-cluster apply --skip-checks office >out && grep "w2: reloaded" out &&
    host_boot store3 && wait_until 60 healthy && ws dfs-cluster apply office >out &&
    test "$(grep ": reloaded" out)" = "worker w3: reloaded" && all_current
'

test_expect_success 'start reports why a unit fails' '
    ws dfs-cluster stop office w3 && root_on store3 mv /var/lib/dfs/data/w3 /var/lib/dfs/away &&
    test_must_fail ws dfs-cluster start office w3 2>err && cat err && grep "data/w3 does not exist" err &&
    refused "data/w3 has lost its label\|data/w3 does not exist" &&
    root_on store3 mv /var/lib/dfs/away /var/lib/dfs/data/w3 && ws dfs-cluster apply office && all_current
'

test_expect_success 'a removed gateway is stopped and disabled' '
    ws dfs-cluster gateway remove office g1 && test_must_fail serves second &&
    test_must_fail on store1 systemctl is-enabled dfs-gateway@g1 && all_current
'

test_expect_success 'a second cluster cannot take over or stop the services of the first' '
    processes >before && ws dfs-cluster init second --hosts store1,store2,store3 --base-port 9100 &&
    test_must_fail ws dfs-cluster apply second 2>err && grep "/var/lib/dfs holds another cluster" err &&
    test_must_fail ws dfs-cluster stop second && test -z "$(restarted)"
'

test_done
