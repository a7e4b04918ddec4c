#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="SMB and S3 clients keep their last save, and soon work again, whatever happens to one of three servers"
. "${srcdir:-.}/t/hosts/lib.sh"
. "$srcdir/t/hosts/lib/file-server.sh"

s3_address=10.77.0.200 smb_address=10.77.0.201 servers="store1 store2 store3" seed=$DFS_SEED
faults=(power cable brokers workers deaf vrrp quorum smbd smbd_broken smbd_hung gateway gateway_frozen broker mount mount_frozen)
roles=(s3 smb leader)

# --- the clients, on the workstation ---

# A save pauses in its middle while the file "hold" exists. This old protocol writes 64 KiB at a time.
save_smb () {
    { head -c 250000 "$1" && sleep 0.5 && while test -e hold; do touch held && sleep 0.1; done; tail -c +250001 "$1"; } |
        timeout 8 smbclient "//$smb_address/office" -m SMB2_02 -U anna%smb-anna -c "put - $2"
}
save_s3 () {
    curl -fsS -m 8 --aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD -u "$s3_key" \
        -T "$1" "http://$s3_address:9080/bucket/$2"
}
next_size () { test "$1" = s3 && (($2 % 2)) && echo 2000 || echo 300000; }
# After an error, a user saves the same name again. The file "saves" has the start of each successful save.
save_repeatedly () { # smb|s3
    cd "/shared/$1" && exec 9>lock && flock 9 || return
    local n=0 began
    until test -e stop; do
        n=$((n + 1))
        until began=$EPOCHSECONDS && head -c "$(next_size "$1" $n)" /dev/urandom >next && "save_$1" next doc$((n % 3)); do
            sleep 0.5
        done
        mv next doc$((n % 3)) && echo "$began" >>saves && sleep 0.2
    done
}
clients_start () {
    ws "$(declare -p s3_address smb_address s3_key; declare -f save_smb save_s3 next_size save_repeatedly)"'
        for kind in smb s3; do
            mkdir -p /shared/$kind && rm -f /shared/$kind/stop && echo 0 >>/shared/$kind/saves || exit
            save_repeatedly $kind </dev/null >/shared/$kind/log 2>&1 &
        done' && both_work "$EPOCHSECONDS"
}
clients_stop () {
    touch shared/{smb,s3}/stop && flock -w 300 shared/smb/lock true && flock -w 300 shared/s3/lock true
}
during_a_save () { # COMMAND…
    rm -f shared/smb/held && touch shared/smb/hold && wait_until 30 test -e shared/smb/held && "$@"
    local status=$?
    rm shared/smb/hold && return $status
}
has_saved () { test "$(tail -n 1 "shared/$1/saves")" -gt "$2"; }
works () { # smb|s3 SINCE
    wait_at_most $((40 + $(slack 30))) has_saved "$1" "$2" || { tail -n 3 "shared/$1/log" && return 1; }
    local took=$(($(awk -v since="$2" '$1 > since { print; exit }' "shared/$1/saves") - $2))
    echo "# $1 works after $took s" >&5 && test $took -le $((30 + $(slack 30)))
}
both_work () { works s3 "$1" && works smb "$1"; } # SINCE
saves_are_intact () {
    local file
    for file in shared/smb/doc*; do dfs-client cat "/office/files/${file##*/}" | cmp - "$file" || return; done
    for file in shared/s3/doc*; do dfs-client cat "/bucket/${file##*/}" | cmp - "$file" || return; done
}

# --- the servers ---

holders () { # ADDRESS
    local host
    for host in $(hosts_running); do
        test -z "$(root_on "$host" ip -o address show to "$1")" || echo "$host"
    done
}
has_one_holder () { test "$(holders "$1" | wc -l)" = 1; }
shows_role () { root_on "$1" systemctl show -P StatusText dfs-file-server | grep "^serving\|^standby"; }
is_settled () { healthy && has_one_holder $s3_address && has_one_holder $smb_address && each shows_role $servers; }
is_unhealthy () { ! dfs-client status --check --timeout 5; }
host_of () {
    case $1 in
    s3) holders $s3_address ;;
    smb) holders $smb_address ;;
    leader) who_leads | sed s/b/store/ ;;
    esac
}
set_up_server () {
    local token
    dfs-client key add "$1" --mount --dir /office --invite >"$1.out" && token_in "$1.out" && samba_prepare "$1" &&
        root_on "$1" "dfs-mount -o snapshots=gmt,close=replicated --install $token /srv/office &&
            install -d -o anna -g team -m 2770 /srv/office/files && mkdir -p /etc/systemd/system/smbd.service.d &&
            printf '[Unit]\nRequiresMountsFor=/srv/office\n' >/etc/systemd/system/smbd.service.d/dfs.conf &&
            systemctl -q enable smbd && systemctl -q disable --now nfs-ganesha && dfs-mount --serve $smb_address /srv/office" &&
        wait_until 30 dfs-client admin file-server add "$1:/srv/office"
}

# --- the faults: each sets the command that undoes it ---

drop () { # INPUT OUTPUT: the rules of nft that select packets
    root_on $victim nft "table ip fault { chain i { type filter hook input priority 0; iifname host0 $1 drop; };
        chain o { type filter hook output priority 0; ${2:+oifname host0 $2 drop;} }; }" &&
        undo="root_on $victim nft delete table ip fault"
}
kill_unit () { root_on $victim "systemctl kill -s KILL '$1' || :"; }
fault_power () { host_power_cut $victim && undo="host_boot $victim"; }
fault_cable () { host_disconnect $victim && undo="host_connect $victim"; }
fault_brokers () { drop "th dport 9000-9004" "th dport 9000-9004"; }
fault_workers () { drop "tcp dport { 9010, 20000-20999 }" "tcp dport { 9010, 20000-20999 }"; }
fault_deaf () { drop "ip protocol { tcp, udp, 112 }"; }
fault_vrrp () { drop "ip protocol 112" "ip protocol 112" && wait_until 10 is_unhealthy; }
freeze () { # COMMAND that prints processes
    local pids
    pids=$(root_on $victim "$1" | xargs) && undo="root_on $victim kill -CONT $pids || :" && root_on $victim "kill -STOP $pids || :"
}
fault_smbd_hung () { freeze "pgrep smbd || :"; }
fault_gateway_frozen () { freeze "systemctl show -P MainPID 'dfs-gateway@*'"; }
fault_mount_frozen () { freeze "pgrep -f '^[^ ]*mount.dfs '"; }
fault_smbd () { kill_unit smbd; }
fault_smbd_broken () { root_on $victim chmod -x /usr/sbin/smbd && kill_unit smbd && undo="root_on $victim chmod +x /usr/sbin/smbd"; }
fault_gateway () { kill_unit "dfs-gateway@*"; }
fault_broker () { kill_unit "dfs-broker@*"; }
fault_mount () { kill_mount $victim /srv/office; }
fault_quorum () {
    other=store$((${victim#store} % 3 + 1)) && host_power_cut $victim && host_disconnect $other && wait_until 10 is_unhealthy &&
        wait_until 10 eval "! holders $s3_address | grep ." && host_connect $other && undo="host_boot $victim"
}

# The clients stop before the repair, so that no further save hides a late commit.
episode () { # FAULT ROLE
    local undo=:
    wait_until 60 is_settled && victim=$(host_of "$2") && clients_start && during_a_save "fault_$1" &&
        both_work "$EPOCHSECONDS" && clients_stop
    local status=$?
    eval "$undo" && clients_stop && wait_until 60 is_settled && saves_are_intact && return $status
}

test_expect_success 'three servers run the cluster, the gateways and Samba' '
    office_up && for host in $servers; do ws dfs-cluster gateway add --plain --host $host office || return 1; done &&
    ws dfs-cluster address set office $s3_address && follow workstation guide/file-server.md "Map the users" >out &&
    dfs-client key remove files && for host in $servers; do set_up_server $host || return 1; done &&
    dfs-client mkdir /bucket && dfs-client key add --json --s3 --dir / test >s3.json &&
    s3_key=$(json id s3.json):$(json secret s3.json)
'

episodes=${FAILOVER_EPISODES-}
for _ in $(test -n "$episodes" || seq "${DFS_SEEDS:-12}"); do
    pick ${#faults[@]} && episodes+=" ${faults[picked]}" && pick ${#roles[@]} && episodes+=:${roles[picked]}
done
for next in $episodes; do
    test "$next" = none || test_expect_success "fault ${next%:*} on the host with the role ${next#*:}" "episode ${next/:/ }"
done

test_expect_success 'a replaced server that boots again never takes the public address' '
    wait_until 60 is_settled && hosts_up store4 && clients_start && host_power_cut store3 &&
    ws dfs-cluster host replace --stolen office store3 store4 && host_boot store3 &&
    wait_until 30 root_on store3 systemctl is-active dfs-gateway@g3 dfs-address@g3 &&
    ws dfs-cluster stop office g1 g2 g3 && ! wait_at_most 15 eval "holders $s3_address | grep ." &&
    ws dfs-cluster start office g1 g2 g3 && both_work $EPOCHSECONDS && clients_stop && saves_are_intact
'

test_expect_success 'destroy --here refuses a member, and clears the replaced server' '
    test_must_fail root_on store1 dfs-cluster destroy --here --confirm office /var/lib/dfs 2>err && grep "still a member" err &&
    root_on store3 dfs-cluster destroy --here --confirm office /var/lib/dfs && saves_are_intact
'

test_done
